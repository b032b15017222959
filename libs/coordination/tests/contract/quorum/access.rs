//! Who gets in.

use super::Group;
use crate::backend::put;
use ax_coordination::{
    CoordinationError,
    embedded::quorum::{Access, ClientConfig, QuorumClient},
};
use ax_harness::{Authority, Identity};
use ax_tls::{COORDINATOR_NAME, CertificateFiles, NODE_NAME, PEER_NAME, PeerCertificates, Port};

fn config(group: &Group, access: Access) -> ClientConfig {
    ClientConfig { access, ..group.client_config() }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn only_certificates_of_the_authority_with_the_name_of_a_role_get_in() {
    let (ours, theirs) = (Authority::new().unwrap(), Authority::new().unwrap());
    let signed = |by: &Authority, name: &str| {
        let Identity { certificate, key } = by.sign(name, &[name]).unwrap();
        let opened = PeerCertificates::open_for(
            Port::Quorum,
            ours.file(),
            CertificateFiles { certificate, key },
        );
        Access { certificates: Some(opened.unwrap()), ..Access::default() }
    };
    let mut group = Group::new(3);
    group.access = signed(&ours, COORDINATOR_NAME);
    group.start_all().await;
    for name in [NODE_NAME, PEER_NAME] {
        put(&QuorumClient::new(config(&group, signed(&ours, name))), "k", "v", None).await;
    }
    for access in [Access::default(), signed(&ours, "other.test"), signed(&theirs, NODE_NAME)] {
        let status = QuorumClient::new(config(&group, access)).status().await;
        assert!(status.members.iter().all(|member| member.applied.is_none()), "{status:?}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn everything_needs_the_password_and_changes_of_members_the_admin_token() {
    let with = |password: &str| Access { password: password.to_owned(), ..Access::default() };
    let mut group = Group::new(3);
    group.access = Access { admin_token: "token".to_owned(), ..with("pässword") };
    group.start_all().await;
    for wrong in ["", "other"] {
        let refused = QuorumClient::connect(config(&group, with(wrong))).await.err();
        assert!(matches!(refused, Some(CoordinationError::Broken(_))), "{refused:?}");
    }
    let client = QuorumClient::connect(config(&group, with("pässword"))).await.unwrap();
    let refused = client.remove(&group.addresses[2]).await.unwrap_err();
    assert!(refused.to_string().contains("admin token"), "{refused}");
    super::members::remove(&group.client(), &group.addresses[2]).await;
}
