//! Classifies a run's *violation*, the check that it failed. The rules use this to decide whether
//! they apply. For example, an overload isn't explained by a single wrong value.

use super::Run;
use crate::Trace;
use crate::facts::EventId;
use crate::format::Violation;
use sim_trace::protocol::Finding;

/// The two nodes in a violation such as "server 5 reports server 1 as dead".
#[derive(Clone, Copy)]
pub(crate) struct Claim {
    /// The node that made the wrong claim.
    pub(crate) observer: u32,
    /// The node that the claim is about.
    pub(crate) target: u32,
}

impl Run {
    pub(crate) fn violation(&self) -> Option<&Violation> {
        self.trace().violation.as_ref()
    }

    /// Returns the step that broke one of the lab's rules, and the referee's finding about it.
    pub fn broken_rule(&self) -> Option<(usize, &Finding)> {
        self.violation()?;
        let Trace { facts, events, .. } = self.trace();
        let (kind, id, finding) = facts.findings.first()?;
        let step = self.steps.iter().position(|step| {
            let head = &events[step.events[0]];
            (head.kind(), head.time()) == (*kind, id.time)
                && EventId::of(head, events[..step.events[0]].iter()) == *id
        })?;
        Some((step, finding))
    }

    /// Returns the violation's message, or an empty string if the run passed.
    pub(crate) fn violation_message(&self) -> &str {
        self.violation().map_or("", |violation| &violation.message)
    }

    /// Returns the IDs of the calls that the violation names.
    pub(crate) fn violation_calls(&self) -> &[u64] {
        self.violation().map_or(&[], |violation| &violation.calls)
    }

    /// Returns true if the run failed because of an exceeded budget or an overload.
    pub(crate) fn is_about_load(&self) -> bool {
        self.violation()
            .is_some_and(|violation| violation.is_about_load)
    }

    /// Returns true if the trace ends before the steps that would explain the violation. That
    /// doesn't apply to too much load, which shows from the start.
    pub(crate) fn misses_its_failure(&self) -> bool {
        self.trace().facts.is_cut && !self.is_about_load()
    }

    /// Returns true if the run failed because one node was wrong about another. See [`Claim`].
    pub(crate) fn is_about_wrong_claim(&self) -> bool {
        self.violation()
            .is_some_and(|violation| violation.is_about_news)
    }

    /// Returns true if timing matters: the violation is a wrong claim, or its message has a time
    /// unit.
    pub(crate) fn is_about_time(&self) -> bool {
        let mut words = self.violation_message().split([' ', ',']);
        self.is_about_wrong_claim() || words.any(|word| matches!(word, "ms" | "s"))
    }

    /// Returns who was wrong about whom, if the violation is a wrong claim that names both nodes.
    pub(crate) fn claim(&self) -> Option<Claim> {
        match self.violation()?.nodes[..] {
            [observer, target] if self.is_about_wrong_claim() => Some(Claim { observer, target }),
            _ => None,
        }
    }
}

/// Returns an invariant's name without its prefix: `Fencing` for `D-I2 Fencing`, and `a panic` for
/// `the kit: no panic`.
pub fn name_of(invariant: &str) -> &str {
    let is_code = |word: &str| {
        word.split_once("-I")
            .is_some_and(|(_, number)| number.parse::<u8>().is_ok())
    };
    match invariant.split_once(' ') {
        Some((code, name)) if is_code(code) => name,
        _ if invariant.ends_with("no panic") => "a panic",
        _ => invariant.trim_start_matches("the kit: "),
    }
}
