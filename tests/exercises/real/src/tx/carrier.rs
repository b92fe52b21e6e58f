//! A coordinator and two drivers of the lab, in one process, over two real databases. Compiled twice, against the learner's
//! crate and the reference: `super::dist_commit` is the one or the other.
//!
//! Every message passes [`deliver_all`]: between the nodes as it is, to a database as SQL ([`super::queries`]).

use super::dist_commit::{
    Action, Coordinator, CoordinatorConfig, Driver, DriverConfig, Gid, Job, Msg, Op, Outcome,
    Query, Ret, SqlResult, Statement,
};
use super::queries::Connections;
use crate::tx::freeze::{Freezer, Step};
use crate::tx::manager::{BANKS, Identifier, Said, Setup, Work, say};
use node::shell::{Asked, Shell, ShellConfig, ShellError};
use node::{Addr, Node};
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::mpsc;

const COORDINATOR: Addr = Addr(1);
const DRIVERS: [Addr; 2] = [Addr(2), Addr(3)];
const DATABASES: [Addr; 2] = [Addr(12), Addr(13)];
/// The first part of the names under which the drivers prepare.
const OWNER: &str = "shop";
/// A statement that waits for a lock longer than this is refused.
const LOCK_TIMEOUT: &str = "2s";

/// A message on its way: from, to, what.
type Letter = (Addr, Addr, Msg);
type Letters = mpsc::UnboundedSender<Letter>;

/// Runs the nodes until the process is killed, or until one of them stops.
pub async fn run(setup: Setup) -> Result<(), ShellError> {
    let (letters, mut arriving) = mpsc::unbounded_channel();
    let config = CoordinatorConfig {
        patience: Duration::from_secs(10),
        remember: 1_000,
        ..CoordinatorConfig::of_stage(5)
    };
    let mut place = ShellConfig::new(COORDINATOR);
    place.data = Some(setup.data.clone());
    let coordinator: Shell<Coordinator> = boot(place, config, &letters)?;
    let driver = |at: usize| -> Result<Shell<Driver>, ShellError> {
        let config = DriverConfig {
            server: DATABASES[at],
            owner: OWNER.into(),
            sweep_every: Duration::from_millis(200),
        };
        boot(ShellConfig::new(DRIVERS[at]), config, &letters)
    };
    let drivers = [driver(0)?, driver(1)?];
    let databases = setup
        .databases
        .clone()
        .map(|place| Rc::new(Connections::new(place, LOCK_TIMEOUT)));
    let nodes = Nodes {
        coordinator: coordinator.clone(),
        drivers: drivers.clone(),
        databases,
        letters,
    };
    tokio::select! {
        ended = work(&coordinator, &setup.work) => ended,
        () = deliver_all(nodes, &mut arriving, Freezer::new(setup.freeze)) => Ok(()),
        why = coordinator.stopped() => Err(why),
        why = drivers[0].stopped() => Err(why),
        why = drivers[1].stopped() => Err(why),
    }
}

/// Starts a node. Whatever it sends becomes a letter.
fn boot<N: Node<Msg = Msg>>(
    place: ShellConfig,
    config: N::Config,
    letters: &Letters,
) -> Result<Shell<N>, ShellError> {
    let from = place.me;
    let all = [COORDINATOR].into_iter().chain(DRIVERS).chain(DATABASES);
    let routes = all.map(|to| {
        let letters = letters.clone();
        let send = move |msg| drop(letters.send((from, to, msg)));
        (to, Box::new(send) as Box<dyn Fn(Msg)>)
    });
    Shell::boot_with(place, Arc::new(config), routes)
}

struct Nodes {
    coordinator: Shell<Coordinator>,
    drivers: [Shell<Driver>; 2],
    databases: [Rc<Connections>; 2],
    letters: Letters,
}

async fn deliver_all(
    nodes: Nodes,
    arriving: &mut mpsc::UnboundedReceiver<Letter>,
    mut freezer: Freezer,
) {
    let epoch = nodes.coordinator.view().epoch;
    while let Some((from, to, msg)) = arriving.recv().await {
        let at = |all: [Addr; 2], addr| all.iter().position(|one| *one == addr);
        if to == COORDINATOR {
            nodes.coordinator.deliver(from, msg);
        } else if let Some(driver) = at(DRIVERS, to) {
            if let Msg::Result(_, query, SqlResult::Tag(_)) = &msg
                && let Some(step) = step_of(query, epoch)
            {
                freezer.has_done(step, driver);
            }
            nodes.drivers[driver].deliver(from, msg);
        } else if let (Some(at), Msg::Query(session, query)) = (at(DATABASES, to), msg) {
            if !step_of(&query, epoch).is_none_or(|step| freezer.may_ask(step, at)) {
                continue;
            }
            let (database, letters) = (Rc::clone(&nodes.databases[at]), nodes.letters.clone());
            tokio::task::spawn_local(async move {
                let result = database.ask(session, &query).await;
                drop(letters.send((to, from, Msg::Result(session, query, result))));
            });
        }
    }
}

/// The step of a commit that this query asks for. What an earlier epoch has left is resolved meanwhile, and does not count.
fn step_of(query: &Query, epoch: u32) -> Option<Step> {
    let (step, name) = match query {
        Query::Prepare(name) => (Step::Prepare, name),
        Query::CommitPrepared(name) => (Step::Commit, name),
        _ => return None,
    };
    name.starts_with(&format!("{OWNER}:{epoch}."))
        .then_some(step)
}

/// What this process was started for.
async fn work(coordinator: &Shell<Coordinator>, work: &Work) -> Result<(), ShellError> {
    match work {
        Work::Transfer(amount) => transfer(coordinator, *amount).await?,
        Work::Outcome(Identifier(epoch, seq)) => {
            let gid = Gid {
                epoch: *epoch,
                seq: *seq,
                coordinator: COORDINATOR,
            };
            let outcome = coordinator.call(Op::Outcome(gid)).await?;
            say(Said::Outcome(matches!(
                outcome,
                Ret::Outcome(Outcome::Committed)
            )));
        }
        Work::Transfers => {
            for amount in [1, -1].into_iter().cycle() {
                transfer(coordinator, amount).await?;
            }
        }
        Work::Idle => {}
    }
    // There may be something to resolve.
    std::future::pending().await
}

/// Moves money from the first bank to the second one.
async fn transfer(coordinator: &Shell<Coordinator>, amount: i64) -> Result<(), ShellError> {
    let jobs = [-amount, amount]
        .into_iter()
        .enumerate()
        .map(|(at, amount)| Job {
            participant: DRIVERS[at],
            statements: vec![Statement {
                account: BANKS[at].account.into(),
                action: Action::Add(amount),
            }],
        });
    let asked = coordinator.ask(Op::Run(jobs.collect()))?;
    if let Some(begun) = coordinator.view().undecided.first() {
        say(Said::Begun(Identifier(begun.gid.epoch, begun.gid.seq)));
    }
    let ended = match asked {
        Asked::Answered(ret) => Some(ret),
        Asked::Waits(mut answers) => answers.next().await?,
    };
    say(Said::Outcome(matches!(ended, Some(Ret::Committed { .. }))));
    Ok(())
}
