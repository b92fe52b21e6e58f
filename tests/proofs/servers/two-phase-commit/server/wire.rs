//! Bytes to messages, wherever the bytes are cut, and messages to bytes.

use bytes::{Buf, BufMut, BytesMut};
use tx_server::wire::{
    Column, Format, Message, Opening, Reader, Reply, Report, Request, Startup, Status, Target,
    WireError, oid, release,
};

const LIMIT: usize = 1000;

fn requests() -> Vec<Request<'static>> {
    vec![
        Request::Query("select 1; select 'ä'"),
        Request::Parse {
            name: "s0",
            sql: "select $1",
            types: vec![oid::INT8, 0],
        },
        Request::Bind {
            portal: "p",
            statement: "s0",
            formats: vec![Format::Text, Format::Binary],
            values: vec![None, Some(b""), Some(b"alice")],
            results: vec![Format::Binary],
        },
        Request::Describe(Target::Statement("s0")),
        Request::Describe(Target::Portal("")),
        Request::Execute {
            portal: "p",
            rows: 7,
        },
        Request::Close(Target::Portal("p")),
        Request::Sync,
        Request::Flush,
        Request::Terminate,
    ]
}

fn replies() -> Vec<Reply<'static>> {
    let report = Report::error("23514", "the balance would be negative")
        .detail("alice has 5")
        .with(b't', "accounts");
    vec![
        Reply::Authentication(0),
        Reply::BackendKeyData {
            process: 7,
            secret: u32::MAX,
        },
        Reply::ParameterStatus("client_encoding", "UTF8"),
        Reply::NegotiateProtocolVersion(3 << 16, vec!["_pq_.new"]),
        Reply::ReadyForQuery(Status::Idle),
        Reply::ReadyForQuery(Status::InTransaction),
        Reply::ReadyForQuery(Status::Failed),
        Reply::RowDescription(vec![
            Column::new("id", oid::TEXT, Format::Text),
            Column::new("sum", oid::NUMERIC, Format::Binary),
        ]),
        Reply::DataRow(vec![Some(b"alice"), None, Some(b"")]),
        Reply::CommandComplete("UPDATE 1"),
        Reply::EmptyQueryResponse,
        Reply::ErrorResponse(report.clone()),
        Reply::NoticeResponse(report),
        Reply::ParseComplete,
        Reply::BindComplete,
        Reply::CloseComplete,
        Reply::ParameterDescription(vec![oid::INT8, oid::TEXT]),
        Reply::NoData,
        Reply::PortalSuspended,
    ]
}

/// Takes all messages of `bytes`, which arrive in these two pieces.
fn in_pieces((first, second): (&[u8], &[u8])) -> Vec<Message> {
    let (mut reader, mut found) = (Reader::new(LIMIT), Vec::new());
    for piece in [first, second] {
        reader.feed(piece);
        while let Some(message) = reader.message().expect("these bytes are messages") {
            found.push(message);
        }
    }
    assert!(reader.is_empty(), "bytes are left over");
    found
}

#[test]
fn requests_come_back_wherever_they_are_cut() {
    let mut bytes = BytesMut::new();
    requests().iter().for_each(|each| each.write(&mut bytes));
    for at in 0..=bytes.len() {
        let found = in_pieces(bytes.split_at(at));
        let read = found.iter().map(|m| Request::read(m).unwrap().unwrap());
        assert_eq!(read.collect::<Vec<_>>(), requests(), "cut at byte {at}");
        let raw: Vec<u8> = found.iter().flat_map(|m| m.as_bytes().to_vec()).collect();
        assert_eq!(raw, bytes, "a message keeps its bytes");
    }
}

#[test]
fn replies_come_back_wherever_they_are_cut() {
    let mut bytes = BytesMut::new();
    replies().iter().for_each(|each| each.write(&mut bytes));
    for at in 0..=bytes.len() {
        let found = in_pieces(bytes.split_at(at));
        let read = found.iter().map(|m| Reply::read(m).unwrap().unwrap());
        assert_eq!(read.collect::<Vec<_>>(), replies(), "cut at byte {at}");
    }
}

#[test]
fn openings_come_back_wherever_they_are_cut() {
    let parameters = [("user", "postgres"), ("options", "")];
    let startup = Startup {
        minor: 2,
        parameters: parameters.map(|(n, v)| (n.into(), v.into())).to_vec(),
    };
    let cancel = Opening::Cancel {
        process: 1,
        secret: 2,
    };
    for opening in [
        Opening::Ssl,
        Opening::Gss,
        cancel,
        Opening::Startup(startup),
    ] {
        let mut bytes = BytesMut::new();
        opening.write(&mut bytes);
        for at in 0..bytes.len() {
            let mut reader = Reader::new(0);
            reader.feed(&bytes[..at]);
            assert!(reader.opening().unwrap().is_none());
            reader.feed(&bytes[at..]);
            assert_eq!(reader.opening().unwrap().as_ref(), Some(&opening));
        }
    }
}

/// A message of this type with this body.
fn message(kind: u8, body: &[u8]) -> Message {
    let mut reader = Reader::new(LIMIT);
    reader.feed(&[kind]);
    reader.feed(&(body.len() as u32 + 4).to_be_bytes());
    reader.feed(body);
    reader.message().unwrap().expect("it is whole")
}

#[test]
fn a_body_that_ends_too_early_or_too_late_is_refused() {
    let mut bytes = BytesMut::new();
    requests().iter().for_each(|each| each.write(&mut bytes));
    for whole in in_pieces((&bytes, &[])) {
        for end in 0..whole.body().len() {
            let cut = message(whole.kind(), &whole.body()[..end]);
            let why = Request::read(&cut).expect_err("a part of a message");
            assert!(why.can_go_on(), "{why}");
            assert_eq!(why.sqlstate(), "08P01", "{why}");
        }
        let longer = [whole.body(), b"\0"].concat();
        assert!(Request::read(&message(whole.kind(), &longer)).is_err());
    }
    let latin1 = message(b'Q', b"select '\xe4'\0");
    assert!(matches!(Request::read(&latin1), Err(WireError::NotUtf8)));
    assert_eq!(Request::read(&message(b'd', b"copy")).unwrap(), None);
}

#[test]
fn a_length_that_no_message_has_ends_the_connection() {
    let first = |length: u32| {
        let mut reader = Reader::new(LIMIT);
        let mut bytes = BytesMut::new();
        bytes.put_u8(b'Q');
        bytes.put_u32(length);
        reader.feed(&bytes);
        reader.message()
    };
    assert!(matches!(first(LIMIT as u32 + 4), Ok(None)));
    for length in [0, 3, LIMIT as u32 + 5, u32::MAX] {
        let why = first(length).expect_err("a length that is not taken");
        assert!(!why.can_go_on(), "{why}");
    }
    let mut reader = Reader::new(LIMIT);
    reader.feed(&[0, 0, 0, 8, 0, 2, 0, 0]);
    assert!(matches!(reader.opening(), Err(WireError::Version(2, 0))));
}

#[tokio::test]
async fn a_stream_ends_between_two_messages_or_is_cut() {
    let mut bytes = BytesMut::new();
    Request::Sync.write(&mut bytes);
    let mut reader = Reader::new(LIMIT);
    let mut source = &bytes[..];
    let found = reader.next_message(&mut source).await.unwrap();
    assert_eq!(found.map(|message| message.kind()), Some(b'S'));
    assert!(reader.next_message(&mut source).await.unwrap().is_none());
    let cut = reader.next_message(&mut &bytes[..3]).await;
    assert!(matches!(cut, Err(WireError::Cut)));
}

#[test]
fn only_a_small_buffer_is_kept_after_its_bytes_are_sent() {
    for (length, is_kept) in [(1 << 10, true), (2 << 20, false)] {
        let mut buffer = BytesMut::zeroed(length);
        buffer.advance(length);
        release(&mut buffer);
        assert_eq!(buffer.try_reclaim(length), is_kept, "{length} bytes");
    }
}
