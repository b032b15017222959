//! Amazon S3 and S3-compatible servers.

use super::{bad_url, http};
use crate::{Secret, StoreConfig, StoreError};
use object_store::{
    aws::{AmazonS3, AmazonS3Builder, AmazonS3ConfigKey, S3ConditionalPut},
    client::HttpRequest,
    path::Path,
};
use std::ffi::OsString;

/// Connection settings for an S3 bucket.
#[derive(Debug, Clone)]
pub struct S3Config {
    /// The bucket name.
    pub bucket: String,
    /// The prefix for all object names. May be empty.
    pub prefix: Path,
    /// The endpoint, such as `http://127.0.0.1:9000`. Defaults to the regional AWS endpoint. TLS is
    /// used unless the scheme is `http`.
    pub endpoint: Option<String>,
    /// The region. Defaults to `AWS_REGION`, or to `us-east-1` if that is not set.
    pub region: Option<String>,
    /// The access key. Defaults to the `AWS_` environment variables, or the workload or machine
    /// identity.
    pub access_key: Option<String>,
    /// The secret key.
    pub secret_key: Option<Secret>,
    /// The session token for temporary credentials.
    pub session_token: Option<Secret>,
    /// Whether the bucket name goes in the host name, as in `https://bucket.s3.example.org`,
    /// instead of the path.
    pub virtual_hosted: bool,
    /// The AWS KMS key for server-side encryption. Defaults to the bucket's own settings.
    pub kms_key: Option<String>,
}

/// The environment variables for credentials and region. Others, such as the endpoint, are ignored
/// because they would point the client at a different store.
const VARIABLES: [AmazonS3ConfigKey; 13] = [
    AmazonS3ConfigKey::AccessKeyId,
    AmazonS3ConfigKey::SecretAccessKey,
    AmazonS3ConfigKey::Token,
    AmazonS3ConfigKey::WebIdentityTokenFile,
    AmazonS3ConfigKey::RoleArn,
    AmazonS3ConfigKey::RoleSessionName,
    AmazonS3ConfigKey::StsEndpoint,
    AmazonS3ConfigKey::ContainerCredentialsRelativeUri,
    AmazonS3ConfigKey::ContainerCredentialsFullUri,
    AmazonS3ConfigKey::ContainerAuthorizationTokenFile,
    AmazonS3ConfigKey::MetadataEndpoint,
    AmazonS3ConfigKey::Region,
    AmazonS3ConfigKey::DefaultRegion,
];

impl S3Config {
    /// Creates default settings for a whole bucket on AWS.
    pub fn new(bucket: impl Into<String>) -> Self {
        Self {
            bucket: bucket.into(),
            prefix: Path::default(),
            endpoint: None,
            region: None,
            access_key: None,
            secret_key: None,
            session_token: None,
            virtual_hosted: false,
            kms_key: None,
        }
    }

    /// Returns the base URL for requests.
    fn address(&self, endpoint: &str) -> String {
        match endpoint.split_once("://") {
            Some((scheme, host)) if self.virtual_hosted => {
                format!("{scheme}://{}.{host}", self.bucket)
            }
            _ => endpoint.to_owned(),
        }
    }

    pub(super) fn client(&self, config: &StoreConfig) -> Result<AmazonS3, StoreError> {
        let endpoint = self.endpoint.as_deref();
        let mut builder = match &self.access_key {
            Some(key) => AmazonS3Builder::new().with_access_key_id(key),
            None => with_variables(AmazonS3Builder::new(), std::env::vars_os()),
        };
        builder = builder
            .with_bucket_name(&self.bucket)
            .with_virtual_hosted_style_request(self.virtual_hosted)
            .with_conditional_put(S3ConditionalPut::ETagMatch)
            // Every S3-compatible server supports single deletes, but not all support bulk deletes.
            .with_disable_bulk_delete(true)
            .with_client_options(http::options(config, endpoint))
            .with_http_connector(http::Deadlines::new(config, ends_upload))
            .with_retry(http::retries(config));
        if let Some(endpoint) = endpoint {
            builder = builder.with_endpoint(self.address(endpoint));
        }
        if let Some(region) = &self.region {
            builder = builder.with_region(region);
        }
        if let Some(secret) = &self.secret_key {
            builder = builder.with_secret_access_key(&secret.0);
        }
        if let Some(token) = &self.session_token {
            builder = builder.with_token(&token.0);
        }
        if let Some(key) = &self.kms_key {
            builder = builder.with_sse_kms_encryption(key);
        }
        builder.build().map_err(|e| bad_url(e.to_string()))
    }
}

/// Applies the given environment variables, if they are listed in [`VARIABLES`].
fn with_variables(
    builder: AmazonS3Builder,
    variables: impl Iterator<Item = (OsString, OsString)>,
) -> AmazonS3Builder {
    let known = variables.filter_map(|(name, value)| {
        let name = name.to_str()?.strip_prefix("AWS_")?.to_lowercase();
        let key: AmazonS3ConfigKey = format!("aws_{name}").parse().ok()?;
        VARIABLES.contains(&key).then_some((key, value.into_string().ok()?))
    });
    known.fold(builder, |builder, (key, value)| builder.with_config(key, value))
}

/// Checks for `POST /name?uploadId=…`, which completes a multipart upload. The request that starts
/// one has `?uploads` instead.
fn ends_upload(request: &HttpRequest) -> bool {
    let query = request.uri().query().unwrap_or_default();
    request.method() == "POST" && query.contains("uploadId=")
}

#[cfg(test)]
mod tests {
    use super::*;
    use object_store::client::HttpRequestBody;

    #[test]
    fn shows_no_secret() {
        let secret_key = Some(Secret("hush".into()));
        let config = S3Config { secret_key, ..S3Config::new("bucket") };
        assert!(!format!("{config:?}").contains("hush"));
    }

    #[test]
    fn variables_say_who_we_are_and_not_where_the_store_is() {
        let variables = [
            ("AWS_ACCESS_KEY_ID", "id"),
            ("AWS_SESSION_TOKEN", "token"),
            ("AWS_WEB_IDENTITY_TOKEN_FILE", "/token"),
            ("AWS_REGION", "eu-west-1"),
            ("AWS_ENDPOINT_URL", "http://elsewhere"),
            ("AWS_BUCKET", "other"),
            ("HOME", "/root"),
        ];
        let variables = variables.map(|(name, value)| (name.into(), value.into()));
        let builder = with_variables(AmazonS3Builder::new(), variables.into_iter());
        let value = |key| builder.get_config_value(&key);
        assert_eq!(value(AmazonS3ConfigKey::AccessKeyId).as_deref(), Some("id"));
        assert_eq!(value(AmazonS3ConfigKey::Token).as_deref(), Some("token"));
        assert_eq!(value(AmazonS3ConfigKey::WebIdentityTokenFile).as_deref(), Some("/token"));
        assert_eq!(value(AmazonS3ConfigKey::Region).as_deref(), Some("eu-west-1"));
        assert_eq!(value(AmazonS3ConfigKey::Endpoint), None);
        assert_eq!(value(AmazonS3ConfigKey::Bucket), None);
    }

    #[test]
    fn a_bucket_may_be_a_part_of_the_servers_name() {
        let plain = S3Config::new("b");
        let hosted = S3Config { virtual_hosted: true, ..plain.clone() };
        let endpoint = "https://s3.example.org:9000";
        assert_eq!(plain.address(endpoint), endpoint);
        assert_eq!(hosted.address(endpoint), "https://b.s3.example.org:9000");
    }

    #[test]
    fn the_end_of_an_upload_is_told_from_its_other_requests() {
        for (method, query, expected) in [
            ("POST", "uploads", false),
            ("PUT", "partNumber=1&uploadId=a", false),
            ("POST", "uploadId=a", true),
            ("DELETE", "uploadId=a", false),
        ] {
            let mut request = HttpRequest::new(HttpRequestBody::empty());
            *request.method_mut() = method.parse().unwrap();
            *request.uri_mut() = format!("http://127.0.0.1/bucket/name?{query}").parse().unwrap();
            assert_eq!(ends_upload(&request), expected, "{method} {query}");
        }
    }
}
