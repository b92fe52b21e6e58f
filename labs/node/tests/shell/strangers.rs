//! Members of different clusters. The tests play the other member, on a real socket.

use crate::local;
use crate::network::{MAX_FRAME, listener, next_frame, node_at, welcome};
use crate::toy::{Hello, Op, Toy};
use node::Addr;
use node::shell::{ClusterMember, ClusterNumber, Shell};
use std::path::Path;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;

/// The messages that the tests send.
const FOLLOW: u8 = 1;
const LEAD: u8 = 2;
const COMMIT_SEVEN: u8 = 3;

/// The kinds of status.
const UNKNOWN: u8 = 0;
const PROPOSED: u8 = 1;
const COMMITTED: u8 = 2;

/// The toy's vote stands for its cluster's number.
impl ClusterMember for Toy {
    fn cluster(&self) -> ClusterNumber {
        let mut heard = self.heard.iter();
        let told = heard.any(|(_, n)| *n == COMMIT_SEVEN.into()).then_some(7);
        let number = self.vote.or(told).map(u64::from);
        number.map_or(ClusterNumber::Unknown, ClusterNumber::Committed)
    }

    fn wants_to_lead(msg: &Hello) -> bool {
        msg.0 == LEAD.into()
    }
}

fn status(kind: u8, number: u64) -> Vec<u8> {
    [&[255, 255, 255, 255, kind][..], &number.to_le_bytes()].concat()
}

fn message(number: u8) -> Vec<u8> {
    vec![1, 0, 0, 0, number]
}

/// A member without a number, and a connection to it that has sent `hello`.
async fn member(hello: &[u8]) -> (Shell<Toy>, TcpStream) {
    let (listener, socket) = listener().await;
    let member = node_at(2, &[]);
    member.refuse_strangers("toy", Some(Path::new("two")));
    let serving = member.clone();
    tokio::task::spawn_local(async move { serving.listen(listener, MAX_FRAME).await });
    let mut stream = TcpStream::connect(&socket).await.expect("connects");
    stream.write_all(hello).await.expect("writes");
    (member, stream)
}

/// Sends the last frames on a connection, and returns all the messages that the member has heard.
async fn heard(member: &Shell<Toy>, mut stream: TcpStream, frames: &[Vec<u8>]) -> Vec<u8> {
    stream.write_all(&frames.concat()).await.expect("writes");
    stream.shutdown().await.expect("ends");
    let ended = stream.read_to_end(&mut Vec::new()).await;
    ended.expect("the member reads everything");
    member.view().heard.iter().map(|(_, n)| *n as u8).collect()
}

#[test]
fn what_a_member_accepts_depends_on_both_numbers() {
    local(async {
        for (own, theirs, wanted) in [
            (None, status(UNKNOWN, 0), &[FOLLOW, LEAD][..]),
            (None, status(COMMITTED, 8), &[FOLLOW, LEAD]),
            (Some(7), status(COMMITTED, 7), &[FOLLOW, LEAD]),
            (Some(7), status(PROPOSED, 7), &[FOLLOW, LEAD]),
            (Some(7), status(PROPOSED, 8), &[FOLLOW]),
            (Some(7), status(UNKNOWN, 0), &[FOLLOW]),
            (Some(7), status(COMMITTED, 8), &[]),
        ] {
            let (member, stream) = member(b"ndw2\x01\0\0\0").await;
            if let Some(own) = own {
                assert_eq!(member.call(Op::Vote(own)).await, Ok(own));
            }
            let frames = [theirs, message(FOLLOW), message(LEAD)];
            assert_eq!(
                heard(&member, stream, &frames).await,
                wanted,
                "{own:?}, {frames:?}"
            );
        }
    });
}

#[test]
fn a_number_counts_on_a_connection_that_was_already_open() {
    local(async {
        let opening = [
            b"ndw2\x01\0\0\0".to_vec(),
            status(COMMITTED, 8),
            message(FOLLOW),
        ];
        let (member, stream) = member(&opening.concat()).await;
        crate::network::until(|| member.view().heard.len() == 1).await;
        assert_eq!(member.call(Op::Vote(7)).await, Ok(7));
        assert_eq!(heard(&member, stream, &[message(FOLLOW)]).await, [FOLLOW]);
    });
}

#[test]
fn a_member_announces_its_new_number_before_its_next_message() {
    local(async {
        let (listener, socket) = listener().await;
        let member = node_at(1, &[(2, &socket)]);
        member.refuse_strangers("toy", None);
        let mut stream = welcome(&listener).await;
        let mut last = next_frame(&mut stream).await;
        assert_eq!(last, status(UNKNOWN, 0)[4..]);
        assert_eq!(member.call(Op::Vote(7)).await, Ok(7));
        assert_eq!(member.call(Op::Greet(Addr(2), 1)).await, Ok(1));
        while let frame @ [_, _, ..] = &next_frame(&mut stream).await[..] {
            last = frame.to_vec();
        }
        assert_eq!(last, status(COMMITTED, 7)[4..]);
    });
}

#[test]
fn a_member_stops_if_a_stranger_makes_it_commit_its_own_number() {
    local(async {
        let opening = [
            b"ndw2\x01\0\0\0".to_vec(),
            status(COMMITTED, 8),
            message(COMMIT_SEVEN),
        ];
        let (member, _stream) = member(&opening.concat()).await;
        let why = member.stopped().await.to_string();
        let wanted = "two: member 1 belongs to cluster 8, but this member belongs to cluster 7";
        assert!(why.contains(wanted), "{why}");
    });
}
