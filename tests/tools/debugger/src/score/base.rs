//! The score that a step earns by itself: the sum of six rules.

use super::is_long;
use super::origin::{Origin, origins};
use crate::choose::Anchors;
use crate::focus::Focus;
use crate::format::Kind;
use crate::run::{Message, Run};
use crate::subject::Subject;

/// Points that depend on whether the step [changes any state](Run::changes_state).
#[derive(Clone, Copy)]
struct Points {
    /// If it does.
    changing: i32,
    /// If it does not.
    idle: i32,
}

// The rule `relevance`.
const NAMES_ID: Points = Points {
    changing: 45,
    idle: 30,
};
const NAMES_NUMBER: Points = Points {
    changing: 25,
    idle: 8,
};
const SERVES_VERDICT: Points = Points {
    changing: 20,
    idle: 12,
};
const SERVES_RELATED: Points = Points {
    changing: 12,
    idle: 4,
};
const SERVES_LATE_RETRY: i32 = -35;

// The rule `irrelevance`.
const SERVES_OTHERS: i32 = -45;
const SERVES_OTHERS_BUT_STANDS_OUT: i32 = -15;
const CANNOT_HAVE_CAUSED_VERDICT: i32 = -20;

// The rule `effects`.
const CHANGES: i32 = 20;
const CHANGES_ROUTINELY: i32 = 8;
const WRITES: Points = Points {
    changing: 8,
    idle: 0,
};
const HAS_FUTILE_EFFECT: i32 = 25;
const ENDS_TIMERS_WITHOUT_ANSWER: i32 = 10;
const PRINTS: i32 = 30;

// The rule `faults`.
const IS_FAULT: i32 = 40;
const CRASH_DESTROYS_SOMETHING: i32 = 40;
const RECEIVES_LATE_OR_COPY: Points = Points {
    changing: 30,
    idle: 8,
};
const SENDS_LOST_MESSAGE: i32 = 5;
const SHOWS_ONE_OF_FEW_FAULTS: i32 = 45;
const SHOWS_ONE_OF_MANY_FAULTS: i32 = 20;
/// In a run with more faults than this, many of them have only affected the timing.
const FEW_FAULTS: usize = 6;

// The rule `rarity`.
const IS_UNIQUE: i32 = 15;
const PER_DOUBLING_OF_SIMILAR: i32 = -3;
const MIN_RARITY: i32 = -10;
const IS_RARE_CHANGE: i32 = 25;

// The rule `recency`.
const MAX_RECENCY: usize = 10;

/// A step that neither writes nor answers is routine if the run has more similar ones than this for each node.
const ROUTINE_PER_NODE: usize = 8;
/// A change is rare if a long run has at most this number of similar steps.
const RARE: usize = 4;

/// What several rules need to know about a step.
struct Features {
    /// Its index.
    step: usize,
    /// The number of steps with its shape, including itself.
    similar: usize,
    /// Whether it changes any state.
    changes: bool,
    /// See [`ROUTINE_PER_NODE`].
    is_routine: bool,
    /// See [`RARE`].
    is_rare_change: bool,
    /// Whether it names an id of the subject.
    names_id: bool,
    /// Whether it names a small number of the subject.
    names_number: bool,
}

impl Features {
    fn earns(&self, points: Points) -> i32 {
        if self.changes {
            points.changing
        } else {
            points.idle
        }
    }
}

pub(super) struct BaseScorer<'r> {
    /// The run whose steps are scored.
    run: &'r Run,
    /// What its story is about.
    focus: &'r Focus,
    /// See [`Anchors::ends`].
    ends: &'r [usize],
    /// The values of all operations. It is empty if the verdict names no operation, because no operation is "another" then.
    all_operations: Subject,
    /// One for each step.
    origins: Vec<Origin>,
}

impl<'r> BaseScorer<'r> {
    pub(super) fn new(run: &'r Run, focus: &'r Focus, anchors: &'r Anchors) -> Self {
        let mut all_operations = Subject::default();
        if !anchors.requests.is_empty() {
            for call in run.calls.values().filter(|call| call.nth == 1) {
                all_operations.add_value(run.head(call.asked_in).full_text());
            }
        }
        BaseScorer {
            run,
            focus,
            ends: &anchors.ends,
            all_operations,
            origins: origins(run, focus, &anchors.requests),
        }
    }

    /// `similar` is the number of steps with the same shape.
    pub(super) fn score(&self, step: usize, similar: usize) -> i32 {
        let features = &self.features(step, similar);
        self.relevance(features)
            + self.irrelevance(features)
            + self.effects(features)
            + self.faults(features)
            + rarity(features)
            + self.recency(step)
    }

    fn features(&self, step: usize, similar: usize) -> Features {
        let run = self.run;
        let content = &self.focus.contents[step];
        let changes = run.changes_state(step);
        let is_frequent = similar > ROUTINE_PER_NODE * run.trace().nodes.len();
        Features {
            step,
            similar,
            changes,
            is_routine: is_frequent && !run.has(step, Kind::Write) && !run.has(step, Kind::Ret),
            is_rare_change: changes && similar <= RARE && is_long(run),
            names_id: self.focus.subject.has_id_in(content),
            names_number: self.focus.subject.has_number_in(content),
        }
    }

    /// The step names the subject, or works for an operation of the verdict.
    fn relevance(&self, features: &Features) -> i32 {
        let for_subject = if features.names_id {
            features.earns(NAMES_ID)
        } else if features.names_number && features.is_routine {
            NAMES_NUMBER.idle
        } else if features.names_number {
            features.earns(NAMES_NUMBER)
        } else {
            0
        };
        let for_origin = match self.origins[features.step] {
            Origin::Verdict => features.earns(SERVES_VERDICT),
            Origin::Related => features.earns(SERVES_RELATED),
            Origin::LateRetry => SERVES_LATE_RETRY,
            Origin::Background | Origin::Unrelated => 0,
        };
        for_subject + for_origin
    }

    /// The step works for another operation, or has not happened before any end.
    fn irrelevance(&self, features: &Features) -> i32 {
        if features.names_id {
            return 0;
        }
        let step = features.step;
        let mut points = 0;
        let serves_others = match self.origins[step] {
            Origin::Unrelated => true,
            Origin::Background => self.all_operations.has_id_in(&self.focus.contents[step]),
            Origin::Verdict | Origin::LateRetry | Origin::Related => false,
        };
        if serves_others {
            let stands_out = features.is_rare_change || features.names_number;
            points += if stands_out {
                SERVES_OTHERS_BUT_STANDS_OUT
            } else {
                SERVES_OTHERS
            };
        }
        let is_order_known = !self.ends.is_empty() && self.run.lane(step).is_some();
        if is_order_known && !self.ends.iter().any(|end| self.run.precedes(step, *end)) {
            points += CANNOT_HAVE_CAUSED_VERDICT;
        }
        points
    }

    /// The handler does something.
    fn effects(&self, features: &Features) -> i32 {
        let run = self.run;
        let step = features.step;
        let mut points = 0;
        if features.changes {
            points += if features.is_routine {
                CHANGES_ROUTINELY
            } else {
                CHANGES
            };
        }
        if run.has(step, Kind::Write) {
            points += features.earns(WRITES);
        }
        // An answer to a client that has left, or a sync of a file that does not exist.
        let mut remarked = run.events(step).filter(|event| event.remark().is_some());
        if remarked.any(|event| matches!(event.kind(), Kind::Ret | Kind::Sync)) {
            points += HAS_FUTILE_EFFECT;
        }
        if run.steps[step].ends_timers && !run.has(step, Kind::Ret) {
            points += ENDS_TIMERS_WITHOUT_ANSWER;
        }
        if run.has(step, Kind::Print) {
            points += PRINTS;
        }
        points
    }

    /// The step is a fault, or a fault affects it.
    fn faults(&self, features: &Features) -> i32 {
        let run = self.run;
        let step = features.step;
        let mut points = 0;
        if run.is_fault(step) {
            points += IS_FAULT;
        }
        if run.has(step, Kind::Loss) {
            points += CRASH_DESTROYS_SOMETHING;
        }
        let received = run.message(run.head(step));
        if received.is_some_and(Message::is_late_or_copy) {
            points += features.earns(RECEIVES_LATE_OR_COPY);
        }
        let mut sent = run
            .events_of_kind(step, Kind::Send)
            .filter_map(|event| run.message(event));
        if !features.is_routine && sent.any(Message::is_lost) {
            points += SENDS_LOST_MESSAGE;
        }
        if !run.steps[step].faults.is_empty() {
            let are_few = run.trace().faults.len() <= FEW_FAULTS;
            points += if are_few {
                SHOWS_ONE_OF_FEW_FAULTS
            } else {
                SHOWS_ONE_OF_MANY_FAULTS
            };
        }
        points
    }

    /// The step is near the end of the run.
    fn recency(&self, step: usize) -> i32 {
        (MAX_RECENCY * step / self.run.length()) as i32
    }
}

/// The run has few similar steps.
fn rarity(features: &Features) -> i32 {
    let doublings = features.similar.ilog2() as i32;
    let mut points = (IS_UNIQUE + PER_DOUBLING_OF_SIMILAR * doublings).max(MIN_RARITY);
    if features.is_rare_change {
        points += IS_RARE_CHANGE;
    }
    points
}
