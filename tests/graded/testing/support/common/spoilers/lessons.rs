//! **Spoilers: this file lists the bugs that the lab asks you to find.**

use Mistake::*;

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum Mistake {
    ListsLocally,
    AddRevives,
    StoresRejected,
    IgnoresEarlyFinish,
    CutsIds,
    DropsInBurst,
    EvictsWhenIdle,
    DropsAfterDrain,
    LogFillsUp,
    BufferOverflows,
    FinishUnsynced,
    RejectsOnTimeout,
    UndoesDuplicate,
    TakesOldReplies,
    IgnoresVotes,
    HidesClaimed,
    GrantsFinished,
    VoteUnsynced,
    RejectsClaims,
    VotesExpire,
    GrantsUnknown,
    OneVoteWins,
    RejectsRetries,
}

/// Board 1 comes first. Each has the lesson that the learner reads after catching it.
pub const BOARDS: [(Mistake, &str); 23] = [
    (ListsLocally, "Server 2 only lists the jobs that were added there. Ask every server."),
    (AddRevives, "Adding a finished job again brings it back. Try repeating a value."),
    (StoresRejected, "A full board stores the job that it rejects. Test the error paths."),
    (IgnoresEarlyFinish, "It ignores a Finish that comes before the Add. Try the wrong order."),
    (CutsIds, "It stores IDs in 16 bits. Counting up from 0 only tries small values."),
    (DropsInBurst, "It drops a write if four calls arrive at once. Random waits rarely do."),
    (EvictsWhenIdle, "An idle server forgets its jobs. Busy clients never let it be idle."),
    (DropsAfterDrain, "It loses a job after it fills up and drains. Let the state shrink too."),
    (LogFillsUp, "It drops writes after 150 calls. A short run never gets that far."),
    (BufferOverflows, "It drops writes after 30 without a List. Looking can hide a bug."),
    (FinishUnsynced, "It doesn't sync a Finish. Replicas hide that unless they all crash."),
    (RejectsOnTimeout, "A cut-off server rejects an Add it stored. A timeout isn't a failure."),
    (UndoesDuplicate, "It undoes an Add whose message arrives twice. Try every kind of fault."),
    (TakesOldReplies, "After a restart, it takes late replies for new ones. Combine faults."),
    (IgnoresVotes, "It gives a job to everyone who asks. Workers have to compete."),
    (HidesClaimed, "It leaves claimed jobs out of lists. New code can break old promises."),
    (GrantsFinished, "It hands out finished jobs. Nobody had made that promise a check."),
    (VoteUnsynced, "It doesn't sync who has a job. Only a crash makes a server forget."),
    (RejectsClaims, "It rejects every claim. Doing nothing passes if you only check grants."),
    (VotesExpire, "It forgets a claim after 800 ms. Some jobs have to live that long."),
    (GrantsUnknown, "It hands out jobs that nobody added. Ask for things that don't exist."),
    (OneVoteWins, "One vote is enough to get a job. Claims that overlap split the votes."),
    (RejectsRetries, "It rejects a worker who asks twice. Real clients retry, so yours must."),
];
