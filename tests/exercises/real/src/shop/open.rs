//! `cargo lab shop`: starts the workbook's servers and the shop, and serves the page until Ctrl-C.

use super::adapters::{self, Addresses};
use super::buyers::Buyers;
use super::guests::Guests;
use super::judge::Judge;
use super::ours::{PROGRAMS, SHOPS, STORES, Servers};
use super::panel::{Panel, routes};
use super::process::{self, Setup};
use super::supervisor::Supervisor;
use super::verdict::{LIST_STAGE, PUBLISH_STAGE, SWEEP_STAGE};
use super::wire::Client;
use crate::block_on::block_on;
use crate::outcome::{Outcome, exit_code, fail};
use services::shop::{Features, Show};
use std::process::ExitCode;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;

const USAGE: &str = "usage: real shop [--solution] [--stages N] [--mine LAB]… [--port N] [--open] \
                     [--greeting TEXT] [--functions TEXT] [--farewell TEXT] [--uncredited PROCESS]…";
/// The capstone has this many stages.
const STAGES: u32 = 6;

struct Options {
    solution: bool,
    /// The number of finished stages. The background work of later stages is off.
    stages: u32,
    mine: Vec<String>,
    /// The processes of the labs in `mine` that never call a function that the learner wrote.
    uncredited: Vec<String>,
    port: u16,
    open: bool,
    /// Replaces [`Options::about`] in the terminal.
    greeting: Option<String>,
    /// See [`Panel::functions`]. The option has a line for each.
    functions: Vec<String>,
    /// Is printed after Ctrl-C.
    farewell: String,
}

impl Options {
    fn parse(words: &[String]) -> Option<Options> {
        let mut options = Options {
            solution: false,
            stages: STAGES,
            mine: Vec::new(),
            uncredited: Vec::new(),
            port: 4200,
            open: false,
            greeting: None,
            functions: Vec::new(),
            farewell: String::new(),
        };
        let has_server = |lab: &&String| PROGRAMS.iter().any(|(other, ..)| other == lab);
        let mut words = words.iter();
        while let Some(word) = words.next() {
            match word.as_str() {
                "--solution" => options.solution = true,
                "--open" => options.open = true,
                "--stages" => options.stages = words.next()?.parse().ok()?,
                "--port" => options.port = words.next()?.parse().ok()?,
                "--mine" => options.mine.push(words.next().filter(has_server)?.clone()),
                "--uncredited" => options.uncredited.push(words.next()?.clone()),
                "--greeting" => options.greeting = Some(words.next()?.clone()),
                "--functions" => {
                    options.functions = words.next()?.lines().map(Into::into).collect()
                }
                "--farewell" => options.farewell = words.next()?.clone(),
                _ => return None,
            }
        }
        Some(options)
    }

    fn features(&self) -> Features {
        Features {
            sweep: self.stages >= SWEEP_STAGE,
            publish: self.stages >= PUBLISH_STAGE,
            shed: self.stages >= 6,
            register: self.stages >= 6,
        }
    }

    /// Says whose code runs.
    fn about(&self) -> String {
        let shop = match self.stages {
            _ if self.solution => "The reference shop".into(),
            STAGES.. => "Your shop".into(),
            done => format!("Your shop, with {done} of {STAGES} stages done,"),
        };
        let mut credited = self.mine.clone();
        credited.retain(|lab| !self.credited_processes(lab).is_empty());
        match credited.join(", ") {
            labs if labs.is_empty() => format!("{shop} runs on the workbook's servers."),
            labs => format!("{shop} runs on the workbook's servers, with your code for: {labs}."),
        }
    }

    /// The processes that run the learner's code.
    fn own_processes(&self) -> Vec<&'static str> {
        let of_lab = |lab: &String| self.credited_processes(lab);
        let shops = SHOPS.into_iter().filter(|_| !self.solution);
        self.mine.iter().flat_map(of_lab).chain(shops).collect()
    }

    /// The processes of a lab in `mine`, without the uncredited ones.
    fn credited_processes(&self, lab: &str) -> Vec<&'static str> {
        let mut processes: Vec<&'static str> = match lab {
            "raft" => STORES.into(),
            "two-phase-commit" => vec!["ledger", "bank-buyers", "bank-shop"],
            "lock" => vec!["locks"],
            "message-log" => vec!["log"],
            "cache" => vec!["cache"],
            _ => vec!["registry", "balance"],
        };
        processes.retain(|name| !self.uncredited.iter().any(|other| other == name));
        processes
    }
}

/// Ends with the code 130 after Ctrl-C.
pub fn run(words: &[String]) -> ExitCode {
    let Some(options) = Options::parse(words) else {
        eprintln!("{USAGE}");
        return ExitCode::from(2);
    };
    match open(&options) {
        Ok(()) => {
            println!("\nAll processes have stopped, and their data has been deleted.");
            print!("{}", options.farewell);
            ExitCode::from(130)
        }
        failed => exit_code(failed),
    }
}

fn open(options: &Options) -> Result<(), Outcome> {
    process::code(options.solution)?;
    let listener = panel::listen(options.port).or_else(|why| fail(why.to_string()))?;
    let servers = Servers::build(&options.mine)?;
    let supervisor = Arc::new(Supervisor::new()?);
    let addresses = start_services(&servers, &supervisor)?;
    block_on(adapters::prepare(&addresses)).or_else(fail)?;
    let shows = [("hamlet", 30), ("carmen", 45), ("aida", 60), ("faust", 25)];
    let setup = Setup {
        addresses,
        solution: options.solution,
        shows: shows
            .map(|(name, price)| Show::new(name, 120, price))
            .into(),
        features: options.features(),
        call_timeout: services::CALL_TIMEOUT,
    };
    let client = Client::new(&servers.shops(&supervisor, &setup)?);
    block_on(async {
        let buyers = Buyers::new(client.clone(), &setup.addresses, &setup.shows).await;
        let panel = Arc::new(Panel {
            about: options.about(),
            functions: options.functions.clone(),
            own_processes: options.own_processes(),
            has_list: options.stages >= LIST_STAGE,
            supervisor: Arc::clone(&supervisor),
            buyers: buyers.or_else(fail)?,
            client,
            setup,
            judge: Judge::new(options.stages),
            guests: Guests::default(),
            selling: AtomicBool::new(false),
        });
        let stop = node::shell::asked_to_stop()?;
        println!("{}", options.greeting.as_ref().unwrap_or(&panel.about));
        panel::announce("shop", &listener, options.open)?;
        let listener = tokio::net::TcpListener::from_std(listener)?;
        tokio::select! {
            ended = axum::serve(listener, routes(&panel)).into_future() => Ok(ended?),
            never = panel.judge.run(&panel.buyers, &supervisor) => never,
            () = stop => Ok(()),
        }
    })
}

fn start_services(servers: &Servers, supervisor: &Supervisor) -> Result<Addresses, Outcome> {
    let name = Addresses::new_name();
    let store = servers.store(supervisor)?;
    let log = servers.log(supervisor)?;
    let mut banks = Vec::new();
    for schema in Addresses::schemas(&name) {
        let url = servers.bank(supervisor, &schema)?;
        banks.push((schema, url));
    }
    Ok(Addresses {
        name,
        store,
        log,
        ledger: servers.ledger(supervisor, &banks)?,
        locks: servers.locks(supervisor)?,
        cache: servers.cache(supervisor)?,
        registry: servers.registry(supervisor)?,
    })
}
