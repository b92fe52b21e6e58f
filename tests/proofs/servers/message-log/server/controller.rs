//! What the controller appends to the brokers' log, and what a broker does without a controller.

use crate::client::{Client, Folder, config};
use dist_raft::{AppendResult, Appended, Conflict, Entry, Index, Payload, Term, Vote};
use kafka_protocol::ResponseError;
use kafka_protocol::messages::{ApiKey, InitProducerIdRequest, InitProducerIdResponse};
use log_server::broker::{Ask, Broker, BrokerConfig, Msg};
use log_server::cluster::{Command, Envelope, Place, Registration};
use log_server::net::Server;
use node::Addr;
use node::shell::{Shell, ShellConfig};
use std::sync::Arc;
use std::time::Duration;
use tokio::task::LocalSet;

/// Runs a test on a clock that jumps ahead when all tasks wait.
pub fn paused(test: impl Future<Output = ()>) {
    let mut runtime = tokio::runtime::Builder::new_current_thread();
    let runtime = runtime.enable_all().start_paused(true).build().unwrap();
    LocalSet::new().block_on(&runtime, test);
}

pub fn broker(shell: ShellConfig, raft: dist_raft::Config) -> Shell<Broker> {
    let (place, session) = (Place::default(), Duration::from_secs(3));
    let config = BrokerConfig { raft, place, session, complete: Default::default() };
    Shell::boot(shell, Arc::new(config)).unwrap()
}

/// The log of broker 1 if it led term 1, and crashed before it could commit the cluster's ID.
pub fn founding_log() -> Vec<Entry> {
    let registration = Registration { place: Place::default(), complete: Default::default() };
    let commands = [Command::Register(registration), Command::Identify(77)];
    let payloads = (0..).zip(commands).map(|(number, command)| {
        let envelope = Envelope { from: Addr(1), life: 77, number, commands: vec![command] };
        Payload::Command(postcard::to_vec(&envelope).unwrap().into())
    });
    payloads.map(|payload| Entry { term: Term(1), payload }).collect()
}

#[test]
fn a_repeated_envelope_is_logged_once() {
    let folder = Folder::new("repeated");
    paused(async {
        let mut shell = ShellConfig::new(Addr(1));
        shell.data = Some(folder.path().into());
        let controller = broker(shell, dist_raft::Config::new([Addr(1)]));
        controller.call(Ask::Ready).await.unwrap();
        let commands = vec![Command::Delete("marker".into())];
        let envelope = Envelope { from: Addr(2), life: 1, number: 1, commands };
        for _ in 0..10 {
            controller.deliver(Addr(2), Msg::Propose(envelope.clone()));
        }
        controller.call(Ask::Change(Command::NewProducer)).await.unwrap();
    });
    let log = std::fs::read(folder.path().join("raft/log")).unwrap();
    assert_eq!(log.windows(6).filter(|bytes| bytes == b"marker").count(), 1);
}

#[test]
fn nothing_follows_the_clusters_id_until_it_is_committed() {
    use dist_raft::Msg::{AppendEntries, RequestVote};
    paused(async {
        let mut raft = dist_raft::Config::new([Addr(1), Addr(2)]);
        (raft.pre_vote, raft.initial_log) = (false, founding_log());
        let controller = broker(ShellConfig::new(Addr(1)), raft);
        // The test plays broker 2. It votes, and then asks for the whole log.
        let (route, mut sent) = tokio::sync::mpsc::unbounded_channel();
        controller.route(Addr(2), move |msg| route.send(msg).unwrap());
        let log = loop {
            let reply = match sent.recv().await.unwrap() {
                Msg::Raft(RequestVote(asked)) => {
                    dist_raft::Msg::Vote(Vote { term: asked.term, vote_granted: true })
                }
                Msg::Raft(AppendEntries(all)) if all.prev_log_index == Index(0) => {
                    break all.entries;
                }
                Msg::Raft(AppendEntries(some)) => {
                    let prev_log_index = some.prev_log_index;
                    let conflict = Conflict { prev_log_index, term: None, first_index: Index(1) };
                    let result = AppendResult::Conflict(conflict);
                    dist_raft::Msg::Appended(Appended { term: some.term, round: 0, result })
                }
                other => panic!("{other:?}"),
            };
            controller.deliver(Addr(2), Msg::Raft(reply));
        };
        assert_eq!(log[2..], [Entry { term: Term(2), payload: Payload::Empty }]);
    });
}

#[test]
fn a_request_does_not_wait_forever_for_the_other_brokers() {
    paused(async {
        let mut config = config(None);
        config.peers = (1..=3).map(|id| (id, "nowhere".to_string())).collect();
        let server = Server::start(config, Place::default()).unwrap();
        let request = InitProducerIdRequest::default().with_transactional_id(None);
        let answer: InitProducerIdResponse =
            Client::new(&server).call(ApiKey::InitProducerId, 0, &request).await;
        assert_eq!(answer.error_code, ResponseError::RequestTimedOut.code());
    });
}
