//! [`Tally`]: how many of the clients' operations succeeded. If none does, every invariant holds, but the test proves
//! nothing.

use crate::call::Call;
use crate::scenario::IsGood;
use node::Node;

/// What came of the operations of one or more runs.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Tally {
    /// Operations that clients asked, in scenarios that say what a success is.
    pub asked: u64,
    /// Of those, how many were answered with a success.
    pub succeeded: u64,
}

impl Tally {
    /// The tally of `calls`; zero if the scenario does not define a success.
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

    /// Why nothing can be concluded from these runs.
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
