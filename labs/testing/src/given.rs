//! Provided code: the plain data that your test suite works with. Don't change this file.

use std::ops::Range;
use std::time::Duration;

/// A job's ID. The clients choose it, and every value is allowed.
pub type Job = u32;

/// The number of servers. They're numbered from 0.
pub const SERVERS: u32 = 3;
/// The number of clients. They're numbered from 0, and reports call them Ann, Bob, Cem and Dee.
pub const CLIENTS: u32 = 4;
/// A server that knows of this many open jobs rejects every `Add`.
pub const CAPACITY: usize = 12;
/// The most turns that one client gets in a run.
pub const MAX_TURNS: u32 = 60;
/// No fault starts after this time, and the servers and the network recover.
pub const FAULTS_END: Duration = ms(2_000);
/// No call starts after this time.
pub const RUN_END: Duration = ms(3_000);

/// `n` milliseconds.
pub const fn ms(n: u64) -> Duration {
    Duration::from_millis(n)
}

/// What a client asks the board to do.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Op {
    /// Puts a job on the board. It does nothing if the job is already there, or is finished.
    Add(Job),
    /// Takes a job off the board forever, even if it's only added later. It's never rejected.
    Finish(Job),
    /// Asks which jobs are open. It's never rejected.
    List,
    /// Asks for a job to work on. You don't need it before stage 3.
    Claim(Job),
}

/// How a call ended, as far as its client knows. `end` is when the response arrived.
#[derive(Clone, PartialEq, Eq, Debug)]
#[allow(missing_docs)]
pub enum Outcome {
    /// The board confirmed an `Add`, a `Finish` or a `Claim`.
    Done { end: u64 },
    /// The board said no. A rejected `Add` had no effect, and never will.
    Rejected { end: u64 },
    /// The response to a `List`: the open jobs, in ascending order.
    Listed { jobs: Vec<Job>, end: u64 },
    /// There's no response. The call timed out, its server crashed, or it's still in progress.
    Unknown,
}

/// One call in a *history*, which lists all the calls of a run in the order they started.
///
/// Starts and ends are positions on one timeline. A smaller number is earlier, and no two are
/// equal. They don't tell you how much time passed.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Call {
    /// The client that made the call.
    pub client: u32,
    /// What it asked for.
    pub op: Op,
    /// When it asked.
    pub start: u64,
    /// What it heard back.
    pub outcome: Outcome,
}

/// A checker's objection to a history.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Violation {
    /// What went wrong, in your words.
    pub message: String,
    /// The evidence: one to four indexes into the history. One of these calls has to be the one
    /// that got a wrong response.
    pub calls: Vec<usize>,
}

impl Violation {
    /// For example, `Violation::new("job 7 is missing", [add, list])`.
    pub fn new(message: impl Into<String>, calls: impl Into<Vec<usize>>) -> Self {
        Violation {
            message: message.into(),
            calls: calls.into(),
        }
    }
}

/// What a client knows when it picks its next request.
#[derive(Clone, Copy, Debug)]
pub struct Turn<'a> {
    /// The client whose turn it is.
    pub client: u32,
    /// How many turns this client has had before.
    pub nth: u32,
    /// The time since the run started.
    pub now: Duration,
    /// The calls that all the clients have made so far.
    pub history: &'a [Call],
    /// Dice for choices that last a whole run. They roll the same sequence in every turn of
    /// every client, and a different one in the next run. Copy them: `let mut run = turn.run`.
    pub run: Dice,
}

/// A client's next request.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Request {
    /// The server to ask, below [`SERVERS`]. If it's down, the client skips this request.
    pub server: u32,
    /// What to ask for.
    pub op: Op,
    /// How long the client waits before it asks.
    pub after: Duration,
}

/// The faults of one run. Each rate is a probability from 0.0 to 1.0, and no range may be empty.
#[derive(Clone, PartialEq, Debug)]
pub struct Faults {
    /// Per message between servers: it's lost.
    pub drop: f64,
    /// Per message: it arrives twice.
    pub duplicate: f64,
    /// Per message: it takes longer than the usual 1 to 5 ms.
    pub delay: f64,
    /// How much longer it takes.
    pub delay_by: Range<Duration>,
    /// Per 100 ms: a partition cuts some of the links between the servers.
    pub partition: f64,
    /// How long a partition lasts.
    pub partition_for: Range<Duration>,
    /// Per server and 100 ms: the server crashes, and may lose what it hasn't synced to disk.
    pub crash: f64,
    /// How long a server stays down after a crash or a power cut.
    pub down_for: Range<Duration>,
    /// Per successful response: the server that sent it crashes, and is back within 1 ms.
    pub restart_after_response: f64,
    /// Per successful response: all three servers crash at once.
    pub power_cut_after_response: f64,
}

impl Faults {
    /// Nothing goes wrong. Build on it like this: `Faults { drop: 0.1, ..Faults::NONE }`.
    pub const NONE: Faults = Faults {
        drop: 0.0,
        duplicate: 0.0,
        delay: 0.0,
        delay_by: ms(1)..ms(200),
        partition: 0.0,
        partition_for: ms(50)..ms(1_000),
        crash: 0.0,
        down_for: ms(10)..ms(500),
        restart_after_response: 0.0,
        power_cut_after_response: 0.0,
    };
}

/// Random numbers that come from a seed, so that a run can be replayed. Don't use any others.
#[derive(Clone, Copy, Debug)]
pub struct Dice(u64);

impl Dice {
    /// The same seed always gives the same rolls.
    pub fn new(seed: u64) -> Self {
        Dice(seed)
    }

    /// A number from 0 to `n - 1`. It panics if `n` is 0.
    #[track_caller]
    pub fn below(&mut self, n: u32) -> u32 {
        assert!(n > 0, "there's nothing to choose from");
        // This is the SplitMix64 generator.
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let bits = (self.0 ^ (self.0 >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        let bits = (bits ^ (bits >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        (((bits >> 32) * u64::from(n)) >> 32) as u32
    }

    /// True in `percent` out of 100 rolls.
    pub fn percent(&mut self, percent: u32) -> bool {
        self.below(100) < percent
    }

    /// A time from 0 to `most` milliseconds.
    pub fn ms_up_to(&mut self, most: u32) -> Duration {
        ms(self.below(most.saturating_add(1)).into())
    }

    /// One of `choices`. It panics if there are none.
    #[track_caller]
    pub fn pick<T: Clone>(&mut self, choices: &[T]) -> T {
        choices[self.below(choices.len() as u32) as usize].clone()
    }
}
