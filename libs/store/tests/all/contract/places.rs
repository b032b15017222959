//! The back ends under test.

use ax_harness::{CloudStore, S3};
use ax_store::{
    AzureConfig, Backend, GoogleConfig, RetryPolicy, S3Config, Secret, Store, StoreConfig,
};
use object_store::{ObjectStoreExt, memory::InMemory};
use std::{sync::Arc, time::Duration};
use tempfile::TempDir;
use uuid::Uuid;

/// A store, with what keeps it alive.
pub struct Place {
    pub store: Store,
    /// How many rounds a race is worth here.
    pub rounds: u64,
    pub server: Option<S3>,
    _cloud: Option<CloudStore>,
    _dir: Option<TempDir>,
}

impl Place {
    /// Puts an object there behind the store's back, whatever was there.
    pub async fn write(&self, path: &str, bytes: Vec<u8>) {
        let mut inner = None;
        self.store.decorated(|store| inner.insert(store).clone(), RetryPolicy::default());
        let path = object_store::path::Path::from(path);
        inner.unwrap().put(&path, bytes.into()).await.unwrap();
    }

    /// Returns an object as it is stored.
    pub async fn read(&self, path: &str) -> Vec<u8> {
        let mut inner = None;
        self.store.decorated(|store| inner.insert(store).clone(), RetryPolicy::default());
        let path = object_store::path::Path::from(path);
        inner.unwrap().get(&path).await.unwrap().bytes().await.unwrap().into()
    }

    /// Removes an object behind the store's back.
    pub async fn remove(&self, path: &str) {
        let mut inner = None;
        self.store.decorated(|store| inner.insert(store).clone(), RetryPolicy::default());
        let path = object_store::path::Path::from(path);
        inner.unwrap().delete(&path).await.unwrap();
    }
}

pub fn memory() -> Place {
    let store = Store::over(Arc::new(InMemory::new()), RetryPolicy::without_waits(4));
    Place { store, rounds: 200, server: None, _cloud: None, _dir: None }
}

pub fn directory() -> Place {
    let dir = tempfile::tempdir().unwrap();
    let store = Store::open(&StoreConfig::directory(dir.path().join("store"))).unwrap();
    Place { store, rounds: 60, server: None, _cloud: None, _dir: Some(dir) }
}

pub async fn s3() -> Place {
    let server = S3::start().await.unwrap();
    server.create_bucket("bucket").unwrap();
    let store = Store::open(&s3_config(&server, server.endpoint())).unwrap();
    Place { store, rounds: 60, server: Some(server), _cloud: None, _dir: None }
}

pub async fn google() -> Place {
    let server = CloudStore::google().await.unwrap();
    let dir = tempfile::tempdir().unwrap();
    let key = dir.path().join("account.json");
    let account =
        r#"{"private_key":"","private_key_id":"","client_email":"","disable_oauth":true}"#;
    std::fs::write(&key, account).unwrap();
    let google = GoogleConfig {
        prefix: "some/prefix".into(),
        endpoint: Some(server.endpoint().to_owned()),
        credentials_file: Some(key.display().to_string()),
        ..GoogleConfig::new("bucket")
    };
    let place = cloud(Backend::Google(google), server);
    // In each round, the losers are throttled for a second.
    Place { rounds: 4, _dir: Some(dir), ..place }
}

pub async fn azure() -> Place {
    let server = CloudStore::azure().await.unwrap();
    let azure = AzureConfig {
        prefix: "some/prefix".into(),
        account: Some("account".to_owned()),
        endpoint: Some(server.endpoint().to_owned()),
        access_key: Some(Secret("bm90IGEgc2VjcmV0".to_owned())),
        ..AzureConfig::new("container")
    };
    cloud(Backend::Azure(azure), server)
}

/// A new prefix on the server that `tests/integrations/store.sh` has started.
pub fn external() -> Place {
    #[allow(clippy::disallowed_methods)] // a setting of the test, not of the product
    let variable = |name: &str| std::env::var(name).unwrap_or_else(|_| panic!("{name} is not set"));
    let url = format!("{}/{}", variable("TEST_STORE_URL"), Uuid::new_v4());
    let endpoint = Some(variable("TEST_STORE_ENDPOINT"));
    let user = Some(variable("TEST_STORE_USER"));
    let secret = Some(Secret(variable("TEST_STORE_SECRET")));
    let backend = match url.parse::<Backend>().unwrap() {
        Backend::S3(s3) => {
            Backend::S3(S3Config { endpoint, access_key: user, secret_key: secret, ..s3 })
        }
        Backend::Azure(azure) => {
            Backend::Azure(AzureConfig { endpoint, account: user, access_key: secret, ..azure })
        }
        Backend::Directory(_) | Backend::Google(_) => panic!("{url} is not an S3 or Azure URL"),
    };
    let store = Store::open(&StoreConfig::new(backend)).unwrap();
    Place { store, rounds: 10, server: None, _cloud: None, _dir: None }
}

fn cloud(backend: Backend, server: CloudStore) -> Place {
    let store = Store::open(&StoreConfig::new(backend)).unwrap();
    Place { store, rounds: 20, server: None, _cloud: Some(server), _dir: None }
}

/// The bucket `bucket` of `server`, reached at `endpoint`.
pub fn s3_config(server: &S3, endpoint: &str) -> StoreConfig {
    let s3 = S3Config {
        prefix: "some/prefix".into(),
        endpoint: Some(endpoint.to_owned()),
        region: Some(server.region().to_owned()),
        access_key: Some(server.access_key().to_owned()),
        secret_key: Some(Secret(server.secret_key().to_owned())),
        ..S3Config::new("bucket")
    };
    StoreConfig {
        request_timeout: Duration::from_secs(30),
        retry_timeout: Duration::from_secs(2),
        ..StoreConfig::new(Backend::S3(s3))
    }
}
