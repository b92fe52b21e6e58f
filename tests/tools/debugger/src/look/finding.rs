//! The output of a rule: a step, how important it is, and what its sentence should emphasize.
//!
//! Rules build findings like this: `Lead.at(step).about(change).with_note("It has no timer left")`.
//!
//! A finding only steers its sentence. In particular, the sentence picks for itself which of the
//! step's messages or responses to mention (`best_output` in `opening/effects.rs`), unless
//! [`Finding::lost_message`] is set. A note about a message should therefore name that message.

use crate::format::Change;

/// The maximum number of steps under "Look at".
pub(crate) const MAX_POINTERS: usize = 4;
/// If "Look at" would have fewer steps than this, it's filled up with [`Rank::Context`] findings.
const MIN_POINTERS: usize = 2;

/// How important a finding is. Stronger ranks sort first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Rank {
    /// The step that the rule was looking for.
    Lead,
    /// A step that explains a lead, or a less certain guess.
    Support,
    /// Background for the replay, which normally isn't listed under "Look at".
    Context,
}

impl Rank {
    /// Creates a finding of this rank for `step`.
    pub(super) fn at(self, step: usize) -> Finding {
        Finding {
            step,
            rank: self,
            path: None,
            file: None,
            note: None,
            times: 1,
            lost_message: None,
            is_decision: false,
            is_plain_response: false,
        }
    }

    /// Returns the weaker of this rank and `limit`.
    pub(super) fn at_best(self, limit: Rank) -> Rank {
        self.max(limit)
    }
}

/// A step that a rule considers worth showing.
#[derive(Clone)]
pub(crate) struct Finding {
    pub(crate) step: usize,
    pub(super) rank: Rank,
    /// The path of the field that the sentence should focus on.
    pub(crate) path: Option<String>,
    /// The file whose write the sentence should mention.
    pub(crate) file: Option<String>,
    /// A fact that the step alone doesn't show, as a short sentence without its period.
    ///
    /// Keep it short: if the entry can't fit on two lines with the note, the note is silently
    /// dropped. It's also left out in favor of a remark about the disk, or of an async task's
    /// calls.
    pub(crate) note: Option<String>,
    /// How many times the node received the same message. For 3, the sentence adds "(3 times)".
    pub(crate) times: usize,
    /// The ID of a lost message that the step sent, which the sentence then prefers to its others.
    pub(crate) lost_message: Option<u64>,
    /// The step made a decision, such as a vote, so the sentence should show the state that the
    /// node had at the time ("It had term = 3").
    pub(crate) is_decision: bool,
    /// The step is only listed because it returned the wrong response, so the sentence should
    /// report that response instead of the node's state.
    pub(crate) is_plain_response: bool,
}

impl Finding {
    /// Focuses the sentence on the field that `change` affects. The change can be from another
    /// step.
    pub(super) fn about(mut self, change: &Change) -> Finding {
        self.path = Some(change.path.clone());
        self
    }

    pub(super) fn mark_decision(mut self) -> Finding {
        self.is_decision = true;
        self
    }

    pub(super) fn with_note(mut self, note: impl Into<String>) -> Finding {
        self.note = Some(note.into());
        self
    }

    /// Fills in missing details from a weaker finding for the same step. Its `file` isn't copied.
    pub(super) fn absorb(&mut self, weaker: Finding) {
        self.path = self.path.take().or(weaker.path);
        self.note = self.note.take().or(weaker.note);
        self.times = self.times.max(weaker.times);
        self.lost_message = self.lost_message.or(weaker.lost_message);
        self.is_decision |= weaker.is_decision && weaker.rank != Rank::Context;
    }
}

/// Returns how many findings, from the front, are listed under "Look at".
pub(crate) fn shown_count(findings: &[Finding]) -> usize {
    findings
        .iter()
        .take_while(|finding| finding.rank != Rank::Context)
        .count()
        .clamp(MIN_POINTERS, MAX_POINTERS)
        .min(findings.len())
}
