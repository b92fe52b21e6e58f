//! Our answers beside those of a real etcd 3.4.23, which stand in `transcript/recorded.txt`; that file is written by
//! `cargo run -p real -- raft record --write`. Where ours are others on purpose, `transcript/differences.md` says which
//! and why.

#[path = "../../transcript.rs"]
#[allow(dead_code)] // the recorder uses the rest
mod steps;
#[allow(dead_code)] // the recorder uses the rest
mod talk;

use crate::cluster::{leader, local, members};
use protox::prost_reflect::DescriptorPool;
use std::collections::BTreeSet;
use steps::Step;
use talk::{End, Talk};

const RECORDED: &str = include_str!("transcript/recorded.txt");
const DIFFERENCES: &str = include_str!("transcript/differences.md");

fn descriptors() -> DescriptorPool {
    let folder = concat!(env!("CARGO_MANIFEST_DIR"), "/src/proto");
    let files = ["rpc.proto", "v3lock.proto", "v3election.proto"];
    let set = protox::compile(files, [folder]).expect("they compile");
    DescriptorPool::from_file_descriptor_set(set).expect("they are whole")
}

/// What our server answers to the requests of a section.
fn ours(requests: &[&str], descriptors: &DescriptorPool) -> Vec<String> {
    let mut answers = Vec::new();
    local(async {
        let cluster = members(1, |_| {}).await;
        leader(&cluster).await;
        let port = cluster[0].client;
        let talk = Talk::connect(port, descriptors.clone(), End::Progress).await;
        let mut talk = talk.expect("connects");
        for request in requests {
            answers.push(talk.ask(request).await.expect("is understood"));
        }
    });
    answers
}

#[test]
fn every_answer_is_etcds_or_explained() {
    let mut sections: Vec<Vec<&str>> = Vec::new();
    for step in steps::steps(RECORDED) {
        match (step, sections.last_mut()) {
            (Step::Begin(_), _) => sections.push(Vec::new()),
            (Step::Send(request), Some(section)) => section.push(request),
            _ => {}
        }
    }
    let descriptors = descriptors();
    let answers = sections
        .iter()
        .flat_map(|requests| ours(requests, &descriptors));
    let mut answers = answers.collect::<Vec<String>>().into_iter();
    steps::replay(RECORDED, DIFFERENCES, |step| match step {
        Step::Send(_) => answers.next().expect("each request was answered"),
        _ => String::new(),
    });
}

#[test]
fn each_metric_is_one_of_etcds() {
    let names = |text: &str| -> BTreeSet<String> {
        let mut lines = text.lines().skip_while(|line| *line != "> GET /metrics");
        let (_, names) = lines
            .nth(1)
            .and_then(|line| line.split_once("utf-8 "))
            .expect("is there");
        names.split(", ").map(Into::into).collect()
    };
    let (theirs, ours) = (names(RECORDED), names(DIFFERENCES));
    let unknown: Vec<&String> = ours.difference(&theirs).collect();
    assert!(unknown.is_empty() && ours.len() > 10, "{unknown:?}");
}
