//! Pushes and pulls plugins as WebAssembly artifacts in an OCI registry. An artifact has one layer,
//! and the signature is in the manifest's annotations. This needs only four requests from the OCI
//! distribution specification, plus token authentication.

use crate::{MAX_PACKAGE_BYTES, Package, Signature, invalid, package::sha256_hex};
use ax_model::{Code, CodedError};
use ax_outgoing::{Retry, read_body};
use bytes::Bytes;
use reqwest::{
    Client, Method, Response, StatusCode, Url,
    header::{ACCEPT, AUTHORIZATION, CONTENT_TYPE, LOCATION, WWW_AUTHENTICATE},
};
use serde_json::{Value, json};
use std::time::Duration;

const MANIFEST: &str = "application/vnd.oci.image.manifest.v1+json";
const CONFIG: &str = "application/vnd.wasm.config.v0+json";
const LAYER: &str = "application/wasm";
const AUTHOR: &str = "dev.automatosx.plugin.author";
const SIGNATURE: &str = "dev.automatosx.plugin.signature";
const MAX_JSON_BYTES: usize = 1 << 20;

/// A repository in an OCI registry, with an optional tag or digest.
pub struct Remote {
    /// Registry host name, including the port if there is one.
    pub host: String,
    /// Base64-encoded username and password, as stored by Docker.
    pub credentials: Option<String>,
    base: Url,
    reference: Option<String>,
    authorization: Option<String>,
    client: Client,
}

impl Remote {
    /// Parses `oci://HOST/NAME`, optionally followed by `:TAG` or `@sha256:…`. TLS is used for
    /// every host except localhost.
    pub fn new(address: &str) -> Result<Self, CodedError> {
        let bad = || {
            CodedError::new(
                Code::BadRequest,
                "invalid address; expected the form oci://registry.example/team/plugin:1.0.0",
            )
        };
        let (host, rest) =
            address.strip_prefix("oci://").and_then(|rest| rest.split_once('/')).ok_or_else(bad)?;
        let (tagged, digest) =
            rest.split_once('@').map_or((rest, None), |(tagged, digest)| (tagged, Some(digest)));
        let (name, tag) =
            tagged.split_once(':').map_or((tagged, None), |(name, tag)| (name, Some(tag)));
        let is_plain = |text: &str, more: &str| {
            text.chars().all(|c| c.is_ascii_alphanumeric() || "._-".contains(c) || more.contains(c))
        };
        // Only SHA-256 digests can be verified, so reject other algorithms.
        let is_sha256 =
            |digest: &str| digest.strip_prefix("sha256:").is_some_and(|text| is_plain(text, ""));
        if !is_plain(host, ":[]")
            || !is_plain(name, "/")
            || !tag.is_none_or(|text| is_plain(text, ""))
            || !digest.is_none_or(is_sha256)
        {
            return Err(bad());
        }
        let reference = digest.or(tag).map(str::to_owned);
        let is_local = matches!(host.split(':').next(), Some("localhost" | "127.0.0.1"));
        let base = format!("http{}://{host}/v2/{name}/", if is_local { "" } else { "s" });
        // Registries redirect downloads to their storage.
        let client = ax_outgoing::client(|builder| {
            builder.redirect(Default::default()).read_timeout(Duration::from_secs(120))
        });
        let (base, client) = (Url::parse(&base).map_err(|_| bad())?, client.map_err(unreachable)?);
        Ok(Self {
            host: host.to_owned(),
            credentials: None,
            base,
            reference,
            authorization: None,
            client,
        })
    }

    /// Uploads a package, tagged with its version by default. Returns the manifest digest, which is
    /// an immutable reference to it.
    pub async fn push(
        &mut self,
        package: &Package,
        signature: &Signature,
    ) -> Result<String, CodedError> {
        let layer = self.upload(LAYER, package.bytes.clone()).await?;
        let config =
            json!({"architecture": "wasm", "os": "wasip2", "layerDigests": [layer["digest"]]});
        let config = self.upload(CONFIG, config.to_string().into()).await?;
        let annotations = json!({AUTHOR: signature.author, SIGNATURE: signature.value, "org.opencontainers.image.description": package.manifest.description});
        let manifest = json!({"schemaVersion": 2, "mediaType": MANIFEST, "config": config, "layers": [layer], "annotations": annotations});
        let tag =
            self.reference.clone().unwrap_or_else(|| package.manifest.version.replace('+', "_"));
        let body = Bytes::from(manifest.to_string());
        self.send(Method::PUT, self.url(&format!("manifests/{tag}"))?, MANIFEST, body.clone())
            .await?;
        Ok(format!("sha256:{}", sha256_hex(&body)))
    }

    /// Downloads a package, and verifies its digest and signature.
    pub async fn pull(&mut self) -> Result<(Package, Signature), CodedError> {
        let reference = self.reference.clone().ok_or_else(|| {
            CodedError::new(Code::BadRequest, "the address must end with :VERSION or @DIGEST")
        })?;
        let manifest = self.fetch("manifests", &reference, MAX_JSON_BYTES).await?;
        let manifest: Value = serde_json::from_slice(&manifest).unwrap_or_default();
        let text = |value: &Value| {
            value
                .as_str()
                .map(str::to_owned)
                .ok_or_else(|| invalid("the artifact is not a signed plugin"))
        };
        let notes = &manifest["annotations"];
        let signature =
            Signature { author: text(&notes[AUTHOR])?, value: text(&notes[SIGNATURE])? };
        let package = Package::read(
            self.fetch("blobs", &text(&manifest["layers"][0]["digest"])?, MAX_PACKAGE_BYTES)
                .await?
                .into(),
        )?;
        signature.verify(&package.digest)?;
        Ok((package, signature))
    }

    async fn fetch(
        &mut self,
        kind: &str,
        name: &str,
        max_bytes: usize,
    ) -> Result<Vec<u8>, CodedError> {
        let mut response = self
            .send(Method::GET, self.url(&format!("{kind}/{name}"))?, MANIFEST, Bytes::new())
            .await?;
        let bytes = read_body(&mut response, max_bytes).await.map_err(failed)?;
        match name.strip_prefix("sha256:").is_none_or(|digest| digest == sha256_hex(&bytes)) {
            true => Ok(bytes),
            false => Err(invalid(format!(
                "the content from the registry does not match the digest {name}"
            ))),
        }
    }

    /// Uploads a blob, and returns its descriptor.
    async fn upload(&mut self, media_type: &str, bytes: Bytes) -> Result<Value, CodedError> {
        let (digest, size, binary) =
            (format!("sha256:{}", sha256_hex(&bytes)), bytes.len(), "application/octet-stream");
        let begun =
            self.send(Method::POST, self.url("blobs/uploads/")?, binary, Bytes::new()).await?;
        let mut url = self.url(
            begun.headers().get(LOCATION).and_then(|value| value.to_str().ok()).unwrap_or_default(),
        )?;
        url.query_pairs_mut().append_pair("digest", &digest);
        self.send(Method::PUT, url, binary, bytes).await?;
        Ok(json!({"mediaType": media_type, "digest": digest, "size": size}))
    }

    fn url(&self, relative: &str) -> Result<Url, CodedError> {
        self.base.join(relative).map_err(|error| failed(error.to_string()))
    }

    /// Sends a request, and retries it once after an authentication challenge.
    async fn send(
        &mut self,
        method: Method,
        url: Url,
        media_type: &str,
        body: Bytes,
    ) -> Result<Response, CodedError> {
        let mut is_first = true;
        loop {
            let mut request =
                self.client.request(method.clone(), url.clone()).header(ACCEPT, MANIFEST);
            if method != Method::GET {
                request = request
                    .header(CONTENT_TYPE, media_type)
                    .header("content-length", body.len())
                    .body(body.clone());
            }
            if let Some(authorization) =
                self.authorization.as_ref().filter(|_| url.origin() == self.base.origin())
            {
                request = request.header(AUTHORIZATION, authorization);
            }
            let response = Retry::RATE_LIMITS.send(request).await.map_err(unreachable)?;
            // Only accept challenges from the registry itself, because a challenge decides where
            // the credentials are sent.
            let is_own = response.url().origin() == self.base.origin();
            match response.status() {
                status if status.is_success() => return Ok(response),
                StatusCode::UNAUTHORIZED if is_own && std::mem::take(&mut is_first) => {
                    let challenge = response
                        .headers()
                        .get(WWW_AUTHENTICATE)
                        .and_then(|value| value.to_str().ok());
                    self.authorization = self.answer(challenge.unwrap_or_default()).await?;
                }
                status @ (StatusCode::UNAUTHORIZED | StatusCode::FORBIDDEN) => {
                    return Err(failed(format!("it returned {status}"))
                        .hint(format!("sign in with `docker login {}`", self.host)));
                }
                StatusCode::NOT_FOUND => {
                    return Err(CodedError::new(
                        Code::UnknownPlugin,
                        "the artifact was not found in the registry",
                    ));
                }
                status => return Err(failed(format!("it returned {status}"))),
            }
        }
    }

    async fn answer(&self, challenge: &str) -> Result<Option<String>, CodedError> {
        let basic = self.credentials.as_ref().map(|login| format!("Basic {login}"));
        let part = |name: &str| challenge.split_once(&format!("{name}=\""))?.1.split('"').next();
        let is_bearer = challenge.to_ascii_lowercase().starts_with("bearer");
        let Some(mut url) =
            part("realm").filter(|_| is_bearer).and_then(|realm| Url::parse(realm).ok())
        else {
            return Ok(basic);
        };
        url.query_pairs_mut().extend_pairs(
            ["service", "scope"].into_iter().filter_map(|name| Some((name, part(name)?))),
        );
        let is_safe = url.scheme() == "https" || self.base.scheme() == "http";
        let request = basic
            .into_iter()
            .filter(|_| is_safe)
            .fold(self.client.get(url), |request, basic| request.header(AUTHORIZATION, basic));
        let mut response = Retry::RATE_LIMITS.send(request).await.map_err(unreachable)?;
        let body: Value = serde_json::from_slice(
            &read_body(&mut response, MAX_JSON_BYTES).await.map_err(failed)?,
        )
        .unwrap_or_default();
        Ok(body["token"]
            .as_str()
            .or(body["access_token"].as_str())
            .map(|token| format!("Bearer {token}")))
    }
}

fn unreachable(error: reqwest::Error) -> CodedError {
    failed(ax_outgoing::reason(&error))
}

fn failed(why: impl std::fmt::Display) -> CodedError {
    CodedError::new(Code::PluginUnavailable, format!("cannot access the registry: {why}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn address_with_an_ambiguous_host_or_unsupported_digest_is_rejected() {
        let read = |address: &str| {
            let remote = Remote::new(&format!("oci://{address}")).ok()?;
            Some(format!("{} {}", remote.base, remote.reference.unwrap_or_default()))
        };
        assert_eq!(read("localhost:9/a/b:1.0").unwrap(), "http://localhost:9/v2/a/b/ 1.0");
        assert_eq!(read("r.example/a:1@sha256:0f").unwrap(), "https://r.example/v2/a/ sha256:0f");
        for wrong in ["localhost:x@r.example/a", "r.example/a@sha512:0f", "r.example/a?b", "a"] {
            assert_eq!(read(wrong), None, "{wrong}");
        }
    }
}
