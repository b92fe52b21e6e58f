//! A client of the servers, from the messages of `tx_server::wire`.

use bytes::BytesMut;
use tokio::io::{AsyncRead, AsyncWrite, AsyncWriteExt};
use tx_server::wire::{Message, Opening, Reader, Reply, Report, Request, Startup, Status};

/// A client's session.
pub struct Client<S> {
    pub stream: S,
    reader: Reader,
    /// What the server has sent for a cancellation.
    pub key: (u32, u32),
}

impl<S: AsyncRead + AsyncWrite + Unpin> Client<S> {
    /// Begins a session of the user `postgres` with the database `bank`.
    ///
    /// # Panics
    /// With the server's error, if it refuses.
    pub async fn begin(stream: S) -> Client<S> {
        let mut client = Client {
            stream,
            reader: Reader::new(1 << 24),
            key: (0, 0),
        };
        let parameters = [("user", "postgres"), ("database", "bank")];
        let parameters = parameters.map(|(name, value)| (name.into(), value.into()));
        let startup = Startup {
            minor: 0,
            parameters: parameters.to_vec(),
        };
        let mut bytes = BytesMut::new();
        Opening::Startup(startup).write(&mut bytes);
        client.write(&bytes).await;
        loop {
            let message = client.message().await.expect("an answer to the start-up");
            match Reply::read(&message).expect("a message of PostgreSQL") {
                Some(Reply::BackendKeyData { process, secret }) => client.key = (process, secret),
                Some(Reply::ReadyForQuery(_)) => return client,
                Some(Reply::ErrorResponse(why)) => panic!("{why}"),
                _ => {}
            }
        }
    }

    pub async fn write(&mut self, bytes: &[u8]) {
        self.stream
            .write_all(bytes)
            .await
            .expect("the server reads");
    }

    pub async fn send(&mut self, requests: &[Request<'_>]) {
        let mut bytes = BytesMut::new();
        requests.iter().for_each(|each| each.write(&mut bytes));
        self.write(&bytes).await;
    }

    /// The next message; `None` if the server has closed.
    pub async fn message(&mut self) -> Option<Message> {
        let message = self.reader.next_message(&mut self.stream).await;
        message.expect("whole messages")
    }

    /// What the server answers up to `ReadyForQuery`, or until it closes: see [`told`].
    pub async fn answers(&mut self) -> String {
        let mut answers = Vec::new();
        while let Some(message) = self.message().await {
            let reply = Reply::read(&message).expect("a message of PostgreSQL");
            let reply = reply.expect("a message that is known");
            answers.extend(told(&reply));
            if matches!(reply, Reply::ReadyForQuery(_)) {
                break;
            }
        }
        answers.join(" | ")
    }

    /// Runs a query by the simple protocol.
    pub async fn ask(&mut self, sql: &str) -> String {
        self.send(&[Request::Query(sql)]).await;
        self.answers().await
    }
}

/// An answer in a few words. Settings are left out.
fn told(reply: &Reply<'_>) -> Option<String> {
    let report = |report: &Report| format!("{} {}", report.severity(), report.sqlstate());
    Some(match reply {
        Reply::ParameterStatus(..) => return None,
        Reply::RowDescription(columns) => {
            let columns = columns.iter().map(|c| format!("{}:{}", c.name, c.oid));
            format!("[{}]", columns.collect::<Vec<_>>().join(" "))
        }
        Reply::DataRow(values) => {
            let value = |value: &Option<&[u8]>| match value {
                Some(bytes) => bytes.escape_ascii().to_string(),
                None => "null".into(),
            };
            format!(
                "({})",
                values.iter().map(value).collect::<Vec<_>>().join(", ")
            )
        }
        Reply::CommandComplete(tag) => tag.to_string(),
        Reply::ErrorResponse(why) | Reply::NoticeResponse(why) => report(why),
        Reply::ReadyForQuery(Status::Idle) => "idle".into(),
        Reply::ReadyForQuery(Status::InTransaction) => "in transaction".into(),
        Reply::ReadyForQuery(Status::Failed) => "failed".into(),
        other => format!("{other:?}"),
    })
}
