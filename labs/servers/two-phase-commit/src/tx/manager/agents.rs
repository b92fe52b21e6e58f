//! Runs the drivers' queries on real database connections.
//!
//! A query for a transaction that's being committed goes to the connection that its session lent
//! us, which a [`Loan`] serves. Every other query goes to [`serve_driver`], which has a connection
//! of its own.

use super::DATABASE;
use super::queue::{Job, Queue};
use crate::tx::link::{CommandResult, Link};
use crate::tx::participant::Participant;
use crate::wire::{Report, Status, sqlstate};
use dist_commit::{Driver, Gid, Msg, Query, Session, SqlResult, gid_of};
use node::Addr;
use node::shell::{Route, Shell};
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::Rc;
use std::time::Duration;
use tokio::time::timeout;

/// The command tag of a successful `PREPARE TRANSACTION`. The command can also end without an
/// error, but with the tag `ROLLBACK`.
const PREPARED_TAG: &str = "PREPARE TRANSACTION";
/// How long a query may take on a driver's own connection. After that, the driver retries on a new
/// one.
const QUERY_TIMEOUT: Duration = Duration::from_secs(30);

/// A wait group: `closed()` completes once every subscriber has been dropped.
pub(super) type Gate = tokio::sync::watch::Sender<()>;

/// Routes each query from a driver to the queue of the right connection.
pub(super) struct Agents {
    owner: String,
    addresses: Vec<Addr>,
    /// The queues of the lent connections, by transaction and participant.
    lent: RefCell<BTreeMap<(Gid, usize), Rc<Queue>>>,
    driver_queues: Vec<Rc<Queue>>,
}

impl Agents {
    /// Creates the router for the drivers at `addresses`. Also returns a queue for each of them, to
    /// pass to [`serve_driver`].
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

    /// Returns the route from a driver to its database.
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

    /// Redirects a participant's queries for `gid` to the returned loan, until it's dropped.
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

/// The claim on one participant's queries for a transaction that's being committed.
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

/// The result of a [`Loan`]: the connection, and what happened to the transaction on it.
pub(super) struct Returned {
    pub index: usize,
    /// `None` if the connection is lost.
    pub link: Option<Link>,
    pub prepare_error: Option<Report>,
    /// Whether the database has confirmed the commit or rollback.
    pub has_ended: bool,
}

impl Loan {
    /// Runs the driver's queries on `link` until one fails or ends the transaction.
    ///
    /// If the transaction may only have locked rows in this database, it doesn't commit until the
    /// `writers` have finished. That keeps its locks in place until their changes are visible.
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

/// Runs queries on the driver's own connection, to find and resolve transactions that no longer
/// have a session. The connection is opened on demand.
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
            // The transaction's connection is gone, so the database has already rolled back any
            // unprepared work.
            (Query::Rollback, _) => SqlResult::Tag("ROLLBACK".into()),
            _ => SqlResult::Error(sqlstate::CONNECTION_DOES_NOT_EXIST.into()),
        };
        let is_lost = result == SqlResult::Lost;
        deliver(&driver, &queue, (session, query), result);

        // The queued queries would run into the same problem. Fail them, and let the driver retry.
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

/// Runs a query on the driver's own connection. After an outer error, the connection is dropped, so
/// the next query opens a new one.
async fn execute_with_timeout(
    participant: &Rc<Participant>,
    link: &mut Option<Link>,
    query: &Query,
) -> Result<CommandResult, Report> {
    let response = async { execute(ensure_connected(participant, link).await?, query).await };
    let timed_out = |_| {
        Err(Report::fatal(
            sqlstate::CONNECTION_FAILURE,
            "the database does not answer",
        ))
    };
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

/// Runs a driver's query.
///
/// PostgreSQL only lets the role that prepared a transaction end it, and the client may have used
/// `set role`. If we're denied, we therefore switch to that role and try once more.
async fn execute(link: &mut Link, query: &Query) -> Result<CommandResult, Report> {
    let response = link.ask(&to_sql(query)).await?;
    let name = match (query, &response) {
        (Query::CommitPrepared(name) | Query::RollbackPrepared(name), Err(err))
            if err.sqlstate() == sqlstate::INSUFFICIENT_PRIVILEGE =>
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

/// Formats a query as SQL. The names from [`dist_commit::name_of`] don't contain quotes, so they
/// don't need escaping.
fn to_sql(query: &Query) -> String {
    match query {
        Query::Prepare(name) => format!("PREPARE TRANSACTION '{name}'"),
        Query::CommitPrepared(name) => format!("COMMIT PREPARED '{name}'"),
        Query::RollbackPrepared(name) => format!("ROLLBACK PREPARED '{name}'"),
        Query::PreparedXacts => "SELECT gid FROM pg_prepared_xacts".into(),
        // The client's statements have already run, so a driver never has any to send.
        Query::Rollback | Query::Run(_) => "ROLLBACK".into(),
    }
}

fn to_sql_result(query: &Query, response: Result<CommandResult, Report>) -> SqlResult {
    match response {
        Ok(Ok(response)) if *query == Query::PreparedXacts => SqlResult::Prepared(response.rows),
        Ok(Ok(response)) => SqlResult::Tag(response.tag),
        Ok(Err(report)) => SqlResult::Error(report.sqlstate().into()),
        Err(_) => SqlResult::Lost,
    }
}
