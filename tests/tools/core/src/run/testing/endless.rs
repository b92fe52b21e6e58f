//! Finds the handler that was running when a test timed out, hit a limit or crashed.
//!
//! We rerun the test with `LAB_BREADCRUMB` set, which makes it write the name of each handler to a
//! file as the handler starts. If the file stops changing, or the test crashes or runs out of a
//! resource again, the file names the culprit. This improves the message, but doesn't change the
//! verdict.

use super::StageRunner;
use crate::exec::temporary::PrivateDir;
use crate::limits::Limits;
use crate::run::channel;
use crate::run::evidence::TestProcess;
use crate::workbook::verdict::Verdict;
use lab_base::error::Error;
use std::io::ErrorKind;
use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{self, Receiver};
use std::time::Duration;
use std::{fs, thread};

const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// A handler is stuck if the file stays the same for this many polls.
const POLLS_UNTIL_STUCK: usize = 20;

/// After this many polls, we assume that many handlers are slow, and give up.
const MAX_POLLS: usize = 300;

impl StageRunner<'_> {
    /// Describes the handler that caused `verdict`, if we can find one. For example,
    /// `on_op of office 1, with Take { customer: 7 }`.
    pub(super) fn unfinished_handler(
        &self,
        test: &TestProcess<'_>,
        limits: &Limits,
        verdict: Verdict,
    ) -> Result<Option<String>, Error> {
        if !matches!(
            verdict,
            Verdict::Timeout | Verdict::Resource | Verdict::Crashed
        ) {
            return Ok(None);
        }

        let dir = PrivateDir::new()?;
        let file = &dir.join("handler");
        let stop = &AtomicBool::new(false);
        let (sender, rerun) = mpsc::channel();
        let breadcrumb = thread::scope(|scope| {
            scope.spawn(move || {
                let evidence = test.run(limits, stop, |command| {
                    self.set_environment(command);
                    command.env("LAB_BREADCRUMB", file);
                });
                let verdict = evidence.map(|evidence| {
                    let (verdict, _) = evidence.verdict();
                    verdict
                });
                sender
                    .send(verdict)
                    .expect("the receiver outlives this thread");
            });
            let breadcrumb = self.watch_breadcrumb(file, &rerun, verdict);
            stop.store(true, Ordering::Relaxed);
            breadcrumb
        })?;

        let handler = breadcrumb.as_deref().and_then(|text| text.lines().next());
        Ok(handler
            .filter(|line| !line.is_empty())
            .map(channel::sanitize_message))
    }

    /// Polls `file`, and returns its contents if the test gets stuck, or ends with the `original`
    /// verdict and that isn't a timeout. `rerun` delivers the new verdict when the test ends.
    fn watch_breadcrumb(
        &self,
        file: &Path,
        rerun: &Receiver<Result<Verdict, Error>>,
        original: Verdict,
    ) -> Result<Option<String>, Error> {
        let mut previous = String::new();
        let mut changed_at = 0;
        for poll in 0..MAX_POLLS {
            if self.cancel.load(Ordering::Relaxed) {
                break;
            }

            let verdict = rerun.recv_timeout(POLL_INTERVAL).ok().transpose()?;
            let current = read_breadcrumb(file)?;
            if let Some(verdict) = verdict {
                let died_again = verdict == original && verdict != Verdict::Timeout;
                return Ok(died_again.then_some(current));
            }

            if current != previous {
                previous = current;
                changed_at = poll;
            } else if poll - changed_at >= POLLS_UNTIL_STUCK {
                return Ok(Some(current));
            }
        }
        Ok(None)
    }
}

fn read_breadcrumb(file: &Path) -> Result<String, Error> {
    match fs::read(file) {
        Ok(bytes) => Ok(String::from_utf8_lossy_owned(bytes)),
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(String::new()),
        Err(error) => Err(Error::file("read", file)(error)),
    }
}
