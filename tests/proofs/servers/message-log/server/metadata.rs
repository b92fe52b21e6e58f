//! What a broker says about its cluster.

use crate::client::{Client, Folder, config, with_server};
use kafka_protocol::messages::*;
use log_server::cluster::Place;
use log_server::net::Server;
use tokio::task::LocalSet;

async fn cluster(server: &Server) -> MetadataResponse {
    Client::new(server).call(ApiKey::Metadata, 5, &MetadataRequest::default()).await
}

#[test]
fn a_cluster_has_an_id_of_its_own_and_keeps_it() {
    let folder = Folder::new("id");
    let id = |data| with_server(data, async |server| cluster(&server).await.cluster_id.unwrap());
    let first = id(Some(folder.path()));
    assert_eq!(id(Some(folder.path())), first);
    assert_ne!(id(None), first);
}

#[test]
fn a_broker_on_every_address_names_the_one_that_the_client_has_reached() {
    for every in ["0.0.0.0", "::"] {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
        LocalSet::new().block_on(&runtime, async {
            let server =
                Server::start(config(None), Place { host: every.into(), port: 9092 }).unwrap();
            server.ready().await;
            assert_eq!(cluster(&server).await.brokers[0].host.as_str(), "127.0.0.1");
            let (mut client, request) = (Client::new(&server), FindCoordinatorRequest::default());
            let found: FindCoordinatorResponse =
                client.call(ApiKey::FindCoordinator, 0, &request).await;
            assert_eq!(found.host.as_str(), "127.0.0.1");
        });
    }
}
