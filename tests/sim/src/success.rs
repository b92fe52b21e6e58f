//! Counts successful operations. A system that rejects every request doesn't break any safety
//! invariant, so a test in which no request succeeds mustn't pass.

use crate::call::Call;
use crate::scenario::IsGood;
use node::Node;

/// The number of requested and successful operations in one or more runs.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Tally {
    /// The number of requests, counting only scenarios that define success.
    pub asked: u64,
    /// How many of those got a successful response. An exploration counts the successes on all its
    /// paths, so this can exceed `asked`.
    pub succeeded: u64,
}

impl Tally {
    /// Counts `calls`, or returns zeros if the scenario doesn't define success.
    pub(crate) fn from_calls<N: Node>(
        is_success: Option<IsGood<N>>,
        calls: &[Call<N::Op, N::Ret>],
    ) -> Self {
        let Some(is_success) = is_success else {
            return Tally::default();
        };

        let succeeded = calls
            .iter()
            .filter(|call| call.rets.iter().any(|ret| is_success(&ret.value)));
        Tally {
            asked: calls.len() as u64,
            succeeded: succeeded.count() as u64,
        }
    }

    pub(crate) fn add(&mut self, other: Tally) {
        self.asked += other.asked;
        self.succeeded += other.succeeded;
    }

    /// Returns an error message if there were requests, but none succeeded.
    pub(crate) fn vacuous_reason(self) -> Option<String> {
        (self.asked > 0 && self.succeeded == 0).then(|| {
            format!(
                "no invariant was broken, but none of the {} operations that clients asked for \
                 succeeded, so this run proves nothing. Start with a test that needs one to \
                 succeed",
                self.asked
            )
        })
    }
}
