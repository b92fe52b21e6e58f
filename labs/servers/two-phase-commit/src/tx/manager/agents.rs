//! The connections on which drivers ask their databases.

use super::super::link::{Answer, Link};
use super::super::participant::Participant;
use super::DATABASE;
use super::queue::{Job, Queue};
use crate::wire::{Report, Status};
use dist_commit::{Driver, Gid, Msg, Query, Session, SqlResult, gid_of};
use node::Addr;
use node::shell::{Route, Shell};
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::Rc;
use std::time::Duration;
use tokio::time::timeout;

/// What PostgreSQL answers `PREPARE TRANSACTION` if the transaction is prepared. Otherwise the tag can be `ROLLBACK`.
const PREPARED_TAG: &str = "PREPARE TRANSACTION";
/// SQLSTATE: there is no such connection.
const NO_CONNECTION: &str = "08003";
/// SQLSTATE: the role lacks a privilege.
const INSUFFICIENT_PRIVILEGE: &str = "42501";
/// How long a database may take for an answer on its driver's own connection. After that, the driver asks again on a new one.
const QUERY_TIMEOUT: Duration = Duration::from_secs(30);

/// Can be awaited until all its subscribers are dropped.
pub(super) type Gate = tokio::sync::watch::Sender<()>;

/// Who asks the databases for the drivers: for a transaction that is being committed, the connection that its session has
/// lent; for all else, the driver's own.
pub(super) struct Agents {
    owner: String,
    addresses: Vec<Addr>,
    lent: RefCell<BTreeMap<(Gid, usize), Rc<Queue>>>,
    driver_queues: Vec<Rc<Queue>>,
}

impl Agents {
    /// For participants with these numbers. What comes back is for [`serve_driver`], for each participant.
    pub fn new(owner: String, addresses: Vec<Addr>) -> (Agents, Vec<Rc<Queue>>) {
        let queues: Vec<Rc<Queue>> = addresses.iter().map(|_| Rc::default()).collect();
        let agents = Agents {
            owner,
            addresses,
            lent: RefCell::default(),
            driver_queues: queues.clone(),
        };
        (agents, queues)
    }

    /// The way from a driver to its database.
    pub fn route(self: &Rc<Self>, index: usize) -> (Addr, Route<Driver>) {
        let agents = Rc::clone(self);
        let route = move |msg| {
            if let Msg::Query(session, query) = msg {
                agents.enqueue(index, session, query);
            }
        };
        (DATABASE, Box::new(route))
    }

    fn enqueue(&self, index: usize, session: Session, query: Query) {
        let gid = match (session, &query) {
            (Session::Of(gid), _) => Some(gid),
            (_, Query::CommitPrepared(name) | Query::RollbackPrepared(name)) => {
                gid_of(&self.owner, self.addresses[index], name)
            }
            _ => None,
        };
        let lent = self.lent.borrow();
        gid.and_then(|gid| lent.get(&(gid, index)))
            .unwrap_or(&self.driver_queues[index])
            .push((session, query));
    }

    /// From now on `gid` is worked on by whoever reads from this.
    pub fn lend(self: &Rc<Self>, gid: Gid, index: usize) -> Loan {
        let queue = Rc::<Queue>::default();
        self.lent
            .borrow_mut()
            .insert((gid, index), Rc::clone(&queue));
        Loan {
            agents: Rc::clone(self),
            gid,
            index,
            queue,
        }
    }
}

/// A session's connection while its transaction is committed.
pub(super) struct Loan {
    agents: Rc<Agents>,
    gid: Gid,
    pub index: usize,
    queue: Rc<Queue>,
}

impl Drop for Loan {
    fn drop(&mut self) {
        let lent = &self.agents.lent;
        lent.borrow_mut().remove(&(self.gid, self.index));
    }
}

/// What has become of a transaction at one participant.
pub(super) struct Returned {
    pub index: usize,
    /// `None` if the connection is lost.
    pub link: Option<Link>,
    /// Why it could not be prepared.
    pub prepare_error: Option<Report>,
    /// Whether the participant has carried out the decision, or has no part in it.
    pub has_ended: bool,
}

impl Loan {
    /// Asks the database for the driver until the transaction has ended there. A database that may only have locked rows
    /// commits when the `writers` have ended, so that its locks hold until their changes are visible.
    pub async fn serve(self, mut link: Link, driver: Shell<Driver>, writers: Gate) -> Returned {
        let writer_guard = link.has_written.then(|| writers.subscribe());
        let mut returned = Returned {
            index: self.index,
            link: None,
            prepare_error: None,
            has_ended: false,
        };

        loop {
            let (session, query) = self.queue.next().await;
            if writer_guard.is_none() && matches!(query, Query::CommitPrepared(_)) {
                writers.closed().await;
            }

            let response = execute(&mut link, &query).await;
            let is_lost = response.is_err();
            let mut is_prepared = false;
            match (&query, &response) {
                (Query::Prepare(_), Ok(Ok(response))) => is_prepared = response.tag == PREPARED_TAG,
                (Query::Prepare(_), Ok(Err(err)) | Err(err)) => {
                    returned.prepare_error = Some(err.clone());
                }
                _ => returned.has_ended = matches!(response, Ok(Ok(_))),
            }

            let result = to_sql_result(&query, response);
            deliver(&driver, &self.queue, (session, query), result);
            if is_lost {
                return returned;
            }
            if !is_prepared {
                break;
            }
        }

        let is_idle =
            link.status == Status::Idle || matches!(link.ask("ROLLBACK").await, Ok(Ok(_)));
        returned.link = is_idle.then_some(link);
        returned
    }
}

/// Asks a database for its driver on a connection that no session has lent: after a crash, and to look for what a crash has
/// left. The connection is opened when it is needed.
pub(super) async fn serve_driver(
    participant: Rc<Participant>,
    driver: Shell<Driver>,
    queue: Rc<Queue>,
) {
    let mut link: Option<Link> = None;
    loop {
        let (session, query) = queue.next().await;
        let result = match (&query, session) {
            (_, Session::Control) => {
                let response = execute_with_timeout(&participant, &mut link, &query).await;
                to_sql_result(&query, response)
            }
            // The transaction's own connection is gone, so the database has rolled back what is not prepared.
            (Query::Rollback, _) => SqlResult::Tag("ROLLBACK".into()),
            _ => SqlResult::Error(NO_CONNECTION.into()),
        };
        let is_lost = result == SqlResult::Lost;
        deliver(&driver, &queue, (session, query), result);

        // All that waits would wait for the same: the driver asks again.
        while is_lost && let Some(next) = queue.pop() {
            deliver(&driver, &queue, next, SqlResult::Lost);
        }
    }
}

/// Gives the driver the result of a query from `queue`.
fn deliver(driver: &Shell<Driver>, queue: &Queue, job: Job, result: SqlResult) {
    // This comes first, because the driver may react by asking again.
    queue.finish(&job);
    let (session, query) = job;
    driver.deliver(DATABASE, Msg::Result(session, query, result));
}

/// Asks on the driver's own connection. After an outer error there is none: the next question opens a new one.
async fn execute_with_timeout(
    participant: &Rc<Participant>,
    link: &mut Option<Link>,
    query: &Query,
) -> Result<Result<Answer, Report>, Report> {
    let response = async { execute(ensure_connected(participant, link).await?, query).await };
    let timed_out = |_| Err(Report::fatal("08006", "the database does not answer"));
    let response = timeout(QUERY_TIMEOUT, response)
        .await
        .unwrap_or_else(timed_out);
    match link {
        Some(link) if response.is_ok() => link.notices.clear(),
        _ => *link = None,
    }
    response
}

async fn ensure_connected<'l>(
    participant: &Rc<Participant>,
    link: &'l mut Option<Link>,
) -> Result<&'l mut Link, Report> {
    match link {
        Some(link) => Ok(link),
        none => {
            let settings = [("application_name".into(), "tx-server".into())];
            let opened = Link::open(Rc::clone(participant), &settings).await?;
            Ok(none.insert(opened))
        }
    }
}

/// Sends a driver's query. PostgreSQL lets only the role that has prepared a transaction end it, and a client may have used
/// `set role`. Then the connection takes that role for one command.
async fn execute(link: &mut Link, query: &Query) -> Result<Result<Answer, Report>, Report> {
    let response = link.ask(&to_sql(query)).await?;
    let name = match (query, &response) {
        (Query::CommitPrepared(name) | Query::RollbackPrepared(name), Err(err))
            if err.sqlstate() == INSUFFICIENT_PRIVILEGE =>
        {
            name
        }
        _ => return Ok(response),
    };

    let role = link.show("role").await?.replace('"', "\"\"");
    let as_owner = format!(
        "SELECT set_config('role', owner, false) FROM pg_prepared_xacts WHERE gid = '{name}'"
    );
    link.ask(&as_owner).await??;
    let response = link.ask(&to_sql(query)).await?;
    link.ask(&format!("SET role = \"{role}\"")).await??;
    Ok(response)
}

/// The names have no quotes in them: see [`dist_commit::name_of`].
fn to_sql(query: &Query) -> String {
    match query {
        Query::Prepare(name) => format!("PREPARE TRANSACTION '{name}'"),
        Query::CommitPrepared(name) => format!("COMMIT PREPARED '{name}'"),
        Query::RollbackPrepared(name) => format!("ROLLBACK PREPARED '{name}'"),
        Query::PreparedXacts => "SELECT gid FROM pg_prepared_xacts".into(),
        // The client's statements have run, so a driver has none to send.
        Query::Rollback | Query::Run(_) => "ROLLBACK".into(),
    }
}

fn to_sql_result(query: &Query, response: Result<Result<Answer, Report>, Report>) -> SqlResult {
    match response {
        Ok(Ok(response)) if *query == Query::PreparedXacts => SqlResult::Prepared(response.rows),
        Ok(Ok(response)) => SqlResult::Tag(response.tag),
        Ok(Err(report)) => SqlResult::Error(report.sqlstate().into()),
        Err(_) => SqlResult::Lost,
    }
}
