//! The Kafka broker of a cluster. Starting one takes several CPU-seconds, so most clusters share it.

use anyhow::bail;
use ax_harness::Kafka;

pub(super) enum Broker {
    Own(Box<Kafka>),
    Shared(&'static Kafka),
}

impl Broker {
    pub(super) async fn start(is_own: bool) -> anyhow::Result<Self> {
        Ok(if is_own {
            Self::Own(Box::new(Kafka::start().await?))
        } else {
            Self::Shared(Kafka::shared().await?)
        })
    }

    pub(super) fn get(&self) -> &Kafka {
        match self {
            Self::Own(kafka) => kafka,
            Self::Shared(kafka) => kafka,
        }
    }

    /// Returns the broker for a test that stops or damages it.
    pub(super) fn own(&mut self) -> anyhow::Result<&mut Kafka> {
        match self {
            Self::Own(kafka) => Ok(kafka),
            Self::Shared(_) => bail!("other tests use this broker; set `Settings::has_own_broker`"),
        }
    }
}
