//! `cargo lab real capstone`: the shop on the real systems, under load and kills, with its promises checked.

use super::buyers::{Buyers, Tally};
use super::faults::Faults;
use super::options::Options;
use super::ours::SHOPS;
use super::process::{self, Setup};
use super::supervisor::{Action, State};
use super::systems::{System, Systems};
use super::wire::Client;
use super::{audit, load};
use crate::block_on::block_on;
use crate::outcome::{Outcome, ensure, exit_code, fail};
use services::promises::{self, Finding};
use services::shop::{Features, SETTLE};
use std::process::ExitCode;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};
use tokio::task::spawn_blocking;
use tokio::time::sleep;

/// The time that the shop has for its next step. It is generous, because the verdict must not depend on the machine's speed.
const PATIENCE: Duration = Duration::from_secs(60);
/// How many breaches of one promise are printed.
const SHOWN: usize = 3;

/// `capstone [OPTION…]`.
pub fn run(words: &[String]) -> ExitCode {
    #[cfg(feature = "checks")]
    if words.first().is_some_and(|word| !word.starts_with('-')) {
        return crate::checks::shop::run(words);
    }
    match Options::parse(words) {
        Ok(options) => exit_code(exercise(&options).map(drop)),
        Err(why) => {
            eprintln!("{why}; `cargo lab real --help` lists the options");
            ExitCode::from(2)
        }
    }
}

/// Runs the exercise, and returns a summary if all promises held.
pub fn exercise(options: &Options) -> Result<String, Outcome> {
    process::code(options.solution)?;
    let systems = Arc::new(Systems::start(&options.choice)?);
    block_on(async {
        let interrupted = node::shell::asked_to_stop()?;
        let run = Run {
            systems: Arc::clone(&systems),
            options,
            stop: Arc::default(),
        };
        let ended = tokio::select! {
            ended = run.until_judged() => ended,
            () = interrupted => fail("the run was interrupted"),
        };
        run.stop.store(true, Ordering::Relaxed);
        // A fault in progress ends with a restart. It must not bring a shop back, and need not be waited for.
        while Arc::strong_count(&run.stop) > 1 {
            let all = systems.supervisor.processes();
            for process in all.iter().filter(|one| one.state == State::Starting) {
                systems.supervisor.act(&process.name, Action::Kill)?;
            }
            sleep(Duration::from_millis(20)).await;
        }
        let [ran, _] = SHOPS.map(|shop| systems.supervisor.act(shop, Action::Kill).is_ok());
        match (ended, systems.clean_up().await) {
            (ended, Err(left)) if ran => {
                // This prints the run's own failure. The exit code comes from the cleanup's.
                let _: ExitCode = exit_code(ended.map(drop));
                Err(left)
            }
            // The start has failed, and its reason comes first. It may have created the topic or the schemas.
            (ended, Err(_)) => {
                let name = &systems.addresses.name;
                eprintln!("Some systems couldn't be cleaned up. Search them for the name {name}.");
                ended
            }
            (ended, Ok(_)) => ended,
        }
    })
}

struct Run<'a> {
    systems: Arc<Systems>,
    options: &'a Options,
    /// Ends the faults. Each of their threads has a clone.
    stop: Arc<AtomicBool>,
}

impl Run<'_> {
    async fn until_judged(&self) -> Result<String, Outcome> {
        let buyers = self.open_shop().await?;
        let closed = AtomicBool::new(false);
        let trade = async {
            let faults = self.trade(&buyers).await;
            closed.store(true, Ordering::Relaxed);
            faults
        };
        let watch = async {
            while !closed.load(Ordering::Relaxed) {
                let _or_the_store_is_down = audit::note_report(&buyers).await;
                sleep(Duration::from_millis(50)).await;
            }
        };
        let load = load::run(&buyers, self.options.seed, &closed);
        let (faults, (), ()) = tokio::join!(trade, load, watch);
        let faults = faults?;
        println!("\nThe buyers have left. The shop now gets time to finish its background work.");
        let findings = self.settle(&buyers).await?;
        self.no_crash(&buyers)?;
        let tally = buyers.tally();
        let summary = format!(
            "{faults}; {} orders succeeded, {} failed, and {} have no final answer",
            tally.done, tally.failed, tally.open
        );
        println!("\n{summary}.\n");
        verdict(&findings).map(|()| summary)
    }

    async fn open_shop(&self) -> Result<Buyers, Outcome> {
        let (systems, shows) = (&self.systems, load::shows());
        systems.prepare().await?;
        let setup = Setup {
            addresses: systems.addresses.clone(),
            solution: self.options.solution,
            shows: shows.clone(),
            features: Features::ALL,
            call_timeout: self.options.call_timeout,
        };
        let balance = systems.servers.shops(&systems.supervisor, &setup)?;
        let buyers = Buyers::new(Client::new(&balance), &systems.addresses, &shows);
        let whose = match self.options.solution {
            true => "the reference's",
            false => "your",
        };
        let (name, seed) = (&systems.addresses.name, self.options.seed);
        println!(
            "\nTwo processes run {whose} shop. Its data has the prefix {name}, and the seed is {seed}.\n"
        );
        buyers.await.or_else(fail)
    }

    /// The shop must sell before the first fault, and again after the last one. Returns how many faults there were.
    async fn trade(&self, buyers: &Buyers) -> Result<String, Outcome> {
        self.until_it_sells(buyers, "before the first fault")
            .await?;
        let (started, time, seed) = (Instant::now(), self.options.time, self.options.seed);
        let victims = self.victims();
        let services = self.spawn_faults(started, move |faults| {
            let kills = faults.of_services(&victims, time, seed.wrapping_add(1));
            faults.stop.store(true, Ordering::Relaxed);
            kills
        });
        let shops = self.spawn_faults(started, move |faults| {
            faults.of_shops(&SHOPS, seed.wrapping_add(2))
        });
        while !services.is_finished() && !shops.is_finished() {
            self.no_panic(buyers)?;
            sleep(Duration::from_millis(100)).await;
        }
        self.stop.store(true, Ordering::Relaxed);
        let (services, shops) = (services.await??, shops.await??);
        self.systems.prepare().await?;
        self.until_it_sells(buyers, "after the last fault").await?;
        Ok(format!(
            "{services} service kills, {shops} shop kills and pauses"
        ))
    }

    /// The services that were started here. A kill of `tx-server` would leave locks in a database that was given.
    fn victims(&self) -> Vec<String> {
        let given_ledger = self.systems.given.contains(&System::Postgres);
        let spared = |name: &str| {
            SHOPS.contains(&name) || name == "balance" || name == "ledger" && given_ledger
        };
        let names = self.systems.supervisor.processes().into_iter();
        let names = names.map(|process| process.name);
        names.filter(|name| !spared(name)).collect()
    }

    fn spawn_faults(
        &self,
        started: Instant,
        sequence: impl FnOnce(Faults) -> Result<usize, Outcome> + Send + 'static,
    ) -> tokio::task::JoinHandle<Result<usize, Outcome>> {
        let (systems, stop) = (Arc::clone(&self.systems), Arc::clone(&self.stop));
        spawn_blocking(move || {
            sequence(Faults {
                supervisor: &systems.supervisor,
                started,
                stop: &stop,
            })
        })
    }

    async fn until_it_sells(&self, buyers: &Buyers, when: &str) -> Result<(), Outcome> {
        const ORDERS: usize = 5;
        let (before, started) = (buyers.tally().done, Instant::now());
        while buyers.tally().done < before + ORDERS {
            self.no_crash(buyers)?;
            ensure(started.elapsed() < PATIENCE, || {
                let Tally { failed, open, .. } = buyers.tally();
                format!(
                    "{when}, the shop did not complete {ORDERS} orders in {PATIENCE:?}. In the whole run, {failed} orders failed, \
                     and {open} have no final answer"
                )
            })?;
            sleep(Duration::from_millis(100)).await;
        }
        Ok(())
    }

    /// Checks the promises until all hold, or until the shop has stopped making progress.
    async fn settle(&self, buyers: &Buyers) -> Result<Vec<Finding>, Outcome> {
        sleep(SETTLE).await;
        let (mut fewest, mut progress) = (usize::MAX, Instant::now());
        loop {
            let observed = audit::observe_settled(buyers).await;
            let late = progress.elapsed() > PATIENCE;
            match observed {
                Ok(mut observed) => {
                    let findings = promises::check(&observed);
                    observed.reading.settled = false;
                    let mut for_good = promises::check(&observed);
                    for_good.retain(|finding| !finding.breaches.is_empty());
                    match breaches(&findings) {
                        // The other promises get no verdict, because what they lack might still come.
                        _ if !for_good.is_empty() => return Ok(for_good),
                        count if count == 0 || late => return Ok(findings),
                        count if count < fewest => (fewest, progress) = (count, Instant::now()),
                        _ => {}
                    }
                }
                Err(why) if late => return fail(why),
                Err(_) => {}
            }
            self.no_crash(buyers)?;
            sleep(Duration::from_secs(1)).await;
        }
    }

    fn no_panic(&self, buyers: &Buyers) -> Result<(), Outcome> {
        let in_background = SHOPS.iter().find_map(|shop| {
            let output = self.systems.supervisor.whole_output(shop);
            process::panic_in(&output).map(String::from)
        });
        match buyers.memory().panic.clone().or(in_background) {
            Some(panic) => fail(format!(
                "{panic}\nThis exercise needs all six stages: `cargo lab test capstone` shows where you are, and --solution \
                 runs the reference"
            )),
            None => Ok(()),
        }
    }

    /// Fails if the shop has panicked, or a process has ended without being killed.
    fn no_crash(&self, buyers: &Buyers) -> Result<(), Outcome> {
        self.no_panic(buyers)?;
        let supervisor = &self.systems.supervisor;
        for process in supervisor.processes() {
            ensure(process.state != State::Exited, || {
                let (name, said) = (&process.name, supervisor.output(&process.name));
                format!("{name} exited unexpectedly. Its output was:\n{said}")
            })?;
        }
        Ok(())
    }
}

fn breaches(findings: &[Finding]) -> usize {
    findings.iter().map(|finding| finding.breaches.len()).sum()
}

/// Prints each promise with its count. A promise without a case is not a pass.
fn verdict(findings: &[Finding]) -> Result<(), Outcome> {
    for finding in findings {
        let (promise, checked) = (finding.promise, finding.checked);
        let word = match finding.breaches.len() {
            0 if checked == 0 => "untested",
            0 => "holds",
            _ => "BROKEN",
        };
        println!(
            "  {word:<9} {:<18} {checked} {}",
            promise.id, promise.counts
        );
        for breach in finding.breaches.iter().take(SHOWN) {
            println!("            {}", breach.text);
        }
        if let Some(more @ 1..) = finding.breaches.len().checked_sub(SHOWN) {
            println!("            and {more} more");
        }
    }
    ensure(breaches(findings) == 0, || {
        "the shop broke a promise".into()
    })?;
    ensure(findings.iter().all(|finding| finding.checked > 0), || {
        "a promise wasn't tested. Try again with a higher --seconds".into()
    })
}
