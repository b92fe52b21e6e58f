//! Finds settings that keep a test's random runs from testing what they're meant to, such as a
//! crash rate combined with `max_down: 0`.
//!
//! The review never changes a run, and only matters if the test would otherwise pass. It considers
//! the scenarios of all of a test's random runs together, because they often share settings. For
//! example, a list of five servers may also be used for a cluster of three.

use crate::check::Checker;
use crate::erased::Erased;
use crate::fault::{After, Faults};
use crate::key::FaultKind;
use crate::scenario::Scenario;
use node::{Addr, Node};

/// The relevant settings of the scenarios in a test's random runs so far.
#[derive(Default)]
pub(super) struct Review {
    /// The nodes of all scenarios.
    nodes: Vec<Addr>,
    /// The settings that name nodes, each with its addresses.
    lists: Vec<(String, Vec<Addr>)>,
    /// The first probability that's out of range, with its setting.
    bad_rate: Option<(&'static str, f64)>,
    faults: Usable,
    checkers: Usable,
}

/// Whether at least one of the faults, or of the checkers, can have an effect.
#[derive(Default)]
enum Usable {
    #[default]
    NoneSeen,
    /// All are ruled out so far, the first one for this reason.
    RuledOut(String),
    Yes,
}

impl Usable {
    /// Accounts for one more fault or checker, which is usable unless it has an `obstacle`.
    fn add(&mut self, obstacle: Option<String>) {
        match obstacle {
            None => *self = Usable::Yes,
            Some(reason) if matches!(self, Usable::NoneSeen) => *self = Usable::RuledOut(reason),
            Some(_) => {}
        }
    }
}

/// The name of a setting, the kind of its faults, and their probability.
type Rate = (&'static str, FaultKind, f64);

/// The settings that can rule out a scenario's faults. This isn't generic, so that most of this
/// file is only compiled once.
struct Limits<'s> {
    /// The nodes that each kind of fault is restricted to.
    only: &'s [(FaultKind, Vec<Addr>)],
    max_down: usize,
    max_amnesia: usize,
    /// Whether the scenario leaves any time for faults.
    has_time: bool,
    has_drift: bool,
    fifo: bool,
}

impl Review {
    /// Adds a scenario to the review. `has_calls` says whether any client sent a request in its
    /// runs.
    pub(super) fn add<N: Node>(
        &mut self,
        scenario: &Scenario<N>,
        checker: &Erased<N>,
        has_calls: bool,
    ) {
        let faults = &scenario.faults;
        self.nodes
            .extend(scenario.places.iter().map(|place| place.addr));
        let blind_spot = checker.blind_spot(scenario, has_calls);
        self.checkers.add(blind_spot.map(String::from));
        for retries in scenario.clients.iter().flat_map(|client| &client.retries) {
            self.add_list("`among`".into(), &retries.nodes);
        }

        let mut rates = configured_rates(faults);
        match scenario.internal.search {
            // A story injects its own faults, regardless of these limits.
            Some(search) if search.story.is_some() => self.faults = Usable::Yes,
            Some(search) => {
                let settings = search.settings;
                self.add_list("`sharing`".into(), settings.shared.as_slice());
                self.add_rate("to_the_end", settings.share_to_end);
                rates.extend(search_rates(settings.crashes));
            }
            None => {}
        }

        let limits = Limits {
            only: &faults.only,
            max_down: faults.max_down,
            max_amnesia: faults.max_amnesia,
            has_time: !scenario.horizon.is_zero(),
            has_drift: scenario.drift_ppm > 0,
            fifo: scenario.fifo,
        };
        self.add_faults(&rates, &limits);
    }

    fn add_faults(&mut self, rates: &[Rate], limits: &Limits<'_>) {
        for &(name, kind, rate) in rates {
            self.add_rate(name, rate);
            if rate <= 0.0 {
                continue;
            }
            if let Some(nodes) = limits.targets(kind) {
                self.add_list(format!("`only(FaultKind::{kind:?}, ..)`"), nodes);
            }
            let obstacle = limits.obstacle(kind);
            self.faults
                .add(obstacle.map(|reason| format!("`{name}` is ruled out by {reason}")));
        }
    }

    fn add_rate(&mut self, name: &'static str, rate: f64) {
        if !(0.0..=1.0).contains(&rate) {
            self.bad_rate.get_or_insert((name, rate));
        }
    }

    /// Adds a setting that names nodes. An empty list is ignored, because that's a way to turn
    /// something off rather than a typo.
    fn add_list(&mut self, setting: String, nodes: &[Addr]) {
        if !nodes.is_empty() {
            self.lists.push((setting, nodes.to_vec()));
        }
    }

    /// Describes what's wrong with the settings and how to fix it, if anything is.
    pub(super) fn find_mistake(&self) -> Option<String> {
        if let Some((name, rate)) = self.bad_rate {
            return Some(format!(
                "`{name}` has the rate {rate}, but a rate is a probability from 0 to 1. For 5%, \
                 write 0.05"
            ));
        }

        let has_node = |list: &[Addr]| list.iter().any(|addr| self.nodes.contains(addr));
        if let Some((setting, list)) = self.lists.iter().find(|(_, list)| !has_node(list)) {
            return Some(format!(
                "{setting} names only addresses that no node has ({}), so these runs don't test \
                 what you asked for. The nodes are {}",
                format_addrs(list),
                format_addrs(&self.nodes)
            ));
        }

        if let Usable::RuledOut(reason) = &self.checkers {
            return Some(format!("these runs prove nothing, because {reason}"));
        }
        if let Usable::RuledOut(reason) = &self.faults {
            return Some(format!(
                "none of the faults that this test asks for can happen: {reason}. Change that \
                 setting, or use `Faults::none()`"
            ));
        }
        None
    }
}

impl Limits<'_> {
    /// Returns the nodes that `only` restricts this kind of fault to.
    fn targets(&self, kind: FaultKind) -> Option<&[Addr]> {
        self.only
            .iter()
            .find(|(limited, _)| *limited == kind)
            .map(|(_, nodes)| &nodes[..])
    }

    /// Returns the setting that rules out this kind of fault, if there is one.
    fn obstacle(&self, kind: FaultKind) -> Option<&'static str> {
        use FaultKind::*;
        let stops_a_node = matches!(
            kind,
            Crash | CrashInHandler | Amnesia | Pause | PauseInHandler
        );
        match (kind, self.targets(kind)) {
            (_, Some([])) => Some("an empty list in `only`"),
            (LinkGone, Some([_])) => Some("`only`, which has to name both ends of the link"),
            (Drift, _) if !self.has_drift => Some("`with_drift_ppm(0)`"),
            // Drift starts before the nodes boot, so it doesn't need any time for faults.
            (Drift, _) => None,
            (Late, _) if self.fifo => Some("`fifo`"),
            (Amnesia, _) if self.max_amnesia == 0 => Some("`max_amnesia: 0`"),
            _ if stops_a_node && self.max_down == 0 => Some("`max_down: 0`"),
            _ if !self.has_time => Some("`lasting`, which leaves no time for faults"),
            _ => None,
        }
    }
}

fn configured_rates<N: Node>(faults: &Faults<N>) -> Vec<Rate> {
    use FaultKind::*;
    let mut rates = vec![
        ("drop", Drop, faults.drop),
        ("duplicate", Duplicate, faults.duplicate),
        ("late", Late, faults.late),
        ("partition", Partition, faults.partition),
        ("crash", Crash, faults.crash),
        ("crash_in_handler", CrashInHandler, faults.crash_in_handler),
        ("amnesia", Amnesia, faults.amnesia),
        ("wall_step", Step, faults.wall_step),
        ("drift", Drift, faults.drift),
        ("pause", Pause, faults.pause),
        ("pause_in_handler", PauseInHandler, faults.pause_in_handler),
        ("slow_sync", SlowSync, faults.slow_sync),
        ("bad_sync", BadSync, faults.bad_sync),
        ("full_disk", FullDisk, faults.full_disk),
        ("cancel", Cancel, faults.cancel),
        ("power_cut", PowerCut, faults.power_cut),
        ("postponed_syncs", PostponedSyncs, faults.postponed_syncs),
        ("node_gone", NodeGone, faults.node_gone),
        ("link_gone", LinkGone, faults.link_gone),
    ];
    for aim in &faults.aimed {
        rates.push((aim.name, Aimed, aim.rate));
    }
    for trigger in &faults.triggered {
        rates.push(match trigger.after {
            After::Answer => ("after(After::Answer, ..)", AfterAnswer, trigger.rate),
            After::Sync => ("after(After::Sync, ..)", AfterSync, trigger.rate),
        });
    }
    rates
}

/// Returns the faults of a search's phases, which happen regardless of the rates in [`Faults`].
fn search_rates(crashes: bool) -> [Rate; 5] {
    [
        ("search", FaultKind::Partition, 1.0),
        ("search", FaultKind::Pause, 1.0),
        ("search", FaultKind::Drop, 1.0),
        ("search", FaultKind::Duplicate, 1.0),
        (
            "with_crashes",
            FaultKind::Crash,
            if crashes { 1.0 } else { 0.0 },
        ),
    ]
}

/// Formats addresses as `Addr(1), Addr(2)`, sorted and without duplicates.
fn format_addrs(addrs: &[Addr]) -> String {
    let mut numbers: Vec<_> = addrs.iter().map(|addr| addr.0).collect();
    numbers.sort_unstable();
    numbers.dedup();
    let names: Vec<_> = numbers
        .iter()
        .map(|number| format!("Addr({number})"))
        .collect();
    names.join(", ")
}
