//! What a real etcd answers to the requests of a file: recorded, and compared with the recording.

#[path = "../../servers/raft/sockets/transcript/talk.rs"]
#[allow(dead_code)] // the server's own test uses the rest
mod talk;

use super::alone;
use super::proto::descriptors;
use crate::checks::recording;
use crate::checks::transcript::{self as steps, Step};
use crate::outcome::{Checked, Outcome, fail};
use crate::servers::{Folder, Process};
use std::path::PathBuf;
use std::time::Duration;
use talk::{End, Talk};
use tokio::runtime::Builder;

/// After so long nothing more comes on a stream.
const QUIET: Duration = Duration::from_millis(250);
/// How long etcd may take for an answer.
const PATIENCE: Duration = Duration::from_secs(60);

fn file() -> PathBuf {
    crate::checks::of_servers("raft/sockets/transcript/recorded.txt")
}

/// `raft record --write`: asks a real etcd, and writes what it answers.
pub fn write() -> Checked {
    recording::write(&file(), record)
}

/// The real etcd still answers as is recorded.
pub fn same() -> Checked {
    recording::same(&file(), "raft", "etcd", record)
}

/// The same file with the answers that an etcd gives now, and their number.
fn record(text: &str) -> Result<(String, usize), Outcome> {
    let runtime = Builder::new_current_thread().enable_all().build()?;
    let descriptors = descriptors()?;
    let mut asked = None;
    steps::record(text, |step| match (step, &mut asked) {
        (Step::Begin(_), asked) => {
            let folder = Folder::new()?;
            let server = alone::etcd(&folder.path().join("etcd"), None)?;
            let end = End::Quiet(QUIET);
            let talk = Talk::connect(server.port, descriptors.clone(), end);
            let talk = runtime.block_on(talk).map_err(Outcome::Failed)?;
            *asked = Some(Asked {
                talk,
                _server: server,
                _folder: folder,
            });
            Ok(String::new())
        }
        (Step::Send(request), Some(asked)) => {
            let answer = async { tokio::time::timeout(PATIENCE, asked.ask(request)).await };
            match runtime.block_on(answer) {
                Ok(answer) => answer.map_err(Outcome::Failed),
                Err(_) => fail(format!("etcd does not answer `{request}`")),
            }
        }
        (Step::Send(_), None) => fail("a request stands before the first `== name`"),
        _ => Ok(String::new()),
    })
}

/// An etcd of one member, and a client of it.
struct Asked {
    talk: Talk,
    _server: Process,
    _folder: Folder,
}

impl Asked {
    async fn ask(&mut self, request: &str) -> Result<String, String> {
        // etcd answers a change of its members before its Raft knows that the change is applied. Until then, Raft drops
        // another change, and that caller waits forever. A linearizable read is answered only after that moment.
        if request.starts_with("Cluster/") {
            self.talk.ask(r#"KV/Range key: "a""#).await?;
        }
        self.talk.ask(request).await
    }
}
