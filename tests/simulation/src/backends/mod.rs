//! The services around the roles. Each has a state in the world, and a client that reaches it over the network.

mod bucket;
mod etcd;
mod leaves;
mod stream;

pub use bucket::{Bucket, BucketClient};
pub use etcd::{Etcd, EtcdClient};
pub use leaves::LeafClient;
pub use stream::{Delivered, Stream, StreamClient};
