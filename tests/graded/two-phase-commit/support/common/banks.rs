//! Steps for scripted tests in which the client acts as the banks' coordinator.

use super::{A, B, CLIENT, accounts, coordinated, patient};
use dist_commit::{
    Account, Cast, Decision, Gid, Job, Msg, Op, ParticipantView, Refused, Reply, Request, Ret,
    View, Vote,
};
use node::driver::Moment;
use node::{Addr, LocalTime, Node, OpId, WallTime};
use sim::{Scenario, Script, ms};
use std::collections::BTreeSet;

/// The invariant under which a test reports a system that's stuck, whatever the test is about.
pub const RESOLVE: &str = "F-I7 Resolve";

/// Returns the ID of the client's transaction number `n`.
pub fn tx(n: u32) -> Gid {
    Gid { epoch: 1, seq: n, coordinator: CLIENT }
}

/// Returns a request to run `jobs` as one step of a transaction.
pub fn work(step: u32, jobs: &[Job]) -> Request {
    let statements = jobs.iter().flat_map(|job| job.statements.clone()).collect();
    Request::Work { step, statements }
}

/// Returns a request to vote.
pub fn prepare() -> Request {
    Request::Prepare { participants: BTreeSet::from([A]) }
}

/// Sends a bank a request without waiting. Use [`heard`] to get the reply.
#[track_caller]
pub fn asks(w: &mut Script<Cast>, bank: Addr, gid: Gid, request: Request) -> OpId {
    w.op(CLIENT, Op::Ask(bank, Msg::Request(gid, request)))
}

/// Returns the bank's reply to request `id`, if it has arrived.
pub fn heard(w: &Script<Cast>, id: OpId) -> Option<Reply> {
    match w.answer(id) {
        Some(Ret::Heard(Msg::Reply(_, reply))) => Some(reply.clone()),
        _ => None,
    }
}

/// Sends a bank a request, waits 5 ms, and returns the reply, if any.
#[track_caller]
pub fn ask(w: &mut Script<Cast>, bank: Addr, gid: Gid, request: Request) -> Option<Reply> {
    let id = asks(w, bank, gid, request);
    w.run_for(ms(5));
    heard(w, id)
}

/// Fails the test unless the bank `has_replied` to `request`.
#[track_caller]
pub fn replied(w: &mut Script<Cast>, has_replied: bool, request: &str) {
    w.expect_of(RESOLVE, has_replied, format!("the bank didn't answer {request}"));
}

/// Runs `jobs` as one step at their bank, and expects them to succeed. Returns the balance after
/// each statement.
#[track_caller]
pub fn does(w: &mut Script<Cast>, gid: Gid, step: u32, jobs: &[Job]) -> Vec<Option<i64>> {
    let reply = ask(w, jobs[0].participant, gid, work(step, jobs));
    left_by(w, gid, reply)
}

/// Returns the balance after each statement in `reply`. Fails the test if the work didn't succeed.
#[track_caller]
pub fn left_by(w: &mut Script<Cast>, gid: Gid, reply: Option<Reply>) -> Vec<Option<i64>> {
    replied(w, reply.is_some(), &format!("the work of transaction {gid}"));
    match reply {
        Some(Reply::Rows { rows, .. }) => rows.into_iter().map(|row| row.balance).collect(),
        other => {
            let text = format!(
                "the work of transaction {gid} should be done, but the reply was {other:?}"
            );
            w.expect(false, text);
            Vec::new()
        }
    }
}

/// Sends `jobs` to their bank, and expects it to reject them with `why`.
#[track_caller]
pub fn refuses(w: &mut Script<Cast>, gid: Gid, step: u32, jobs: &[Job], why: Refused) {
    let reply = ask(w, jobs[0].participant, gid, work(step, jobs));
    replied(w, reply.is_some(), &format!("the work of transaction {gid}"));
    let text = format!("the reply to the work of transaction {gid}");
    w.expect_eq(reply, Some(Reply::Refused(why)), text);
}

/// Asks the bank to prepare the transaction, and expects `vote`.
#[track_caller]
pub fn votes(w: &mut Script<Cast>, bank: Addr, gid: Gid, vote: Vote) {
    let reply = ask(w, bank, gid, prepare());
    replied(w, reply.is_some(), &format!("the request to prepare transaction {gid}"));
    w.expect_eq(reply, Some(Reply::Vote(vote)), format!("the vote on transaction {gid}"));
}

/// Tells the bank to commit the transaction, and expects an acknowledgment.
#[track_caller]
pub fn commits(w: &mut Script<Cast>, bank: Addr, gid: Gid) {
    let reply = ask(w, bank, gid, Request::Finish(Decision::Commit));
    replied(w, reply.is_some(), &format!("the commit of transaction {gid}"));
    let text = format!("the reply to the commit of transaction {gid}");
    w.expect_eq(reply, Some(Reply::Finished(Decision::Commit)), text);
}

/// Tells the bank to abort the transaction. There's no reply to an abort.
#[track_caller]
pub fn aborts(w: &mut Script<Cast>, bank: Addr, gid: Gid) {
    let abort = Request::Finish(Decision::Abort);
    w.op(CLIENT, Op::Say(bank, Msg::Request(gid, abort)));
    w.run_for(ms(5));
}

/// Crashes the node, unless it's already down, and restarts it.
#[track_caller]
pub fn restarts(w: &mut Script<Cast>, node: Addr) {
    if w.view(node).is_some() {
        w.crash(node);
    }
    w.restart(node);
}

/// Returns a bank's view, with its accounts and branches sorted.
pub fn see_bank(w: &Script<impl Node<View = View>>, bank: Addr) -> ParticipantView {
    match w.view(bank) {
        Some(View::Participant(mut bank)) => {
            bank.accounts.sort();
            bank.branches.sort_by_key(|branch| branch.gid);
            for branch in &mut bank.branches {
                branch.writes.sort();
            }
            bank
        }
        _ => not_there(w, bank, "bank"),
    }
}

/// Fails the test because `node` has no view for `role`. If the node stopped itself, the message
/// includes its reason.
pub fn not_there(w: &Script<impl Node<View = View>>, node: Addr, role: &str) -> ! {
    match w.stopped(node) {
        Some(said) => panic!(
            "the {role} {node} can't read what it wrote. Was a torn end left in its log? It says: {said}"
        ),
        None => panic!("{node} has the view {:?}, but it should be a {role}", w.view(node)),
    }
}

/// Expects the bank's two accounts to have the committed balances `wanted`.
#[track_caller]
pub fn holds(w: &mut Script<Cast>, bank: Addr, wanted: [i64; 2], when: &str) {
    let rows = see_bank(w, bank).accounts;
    let seen: Vec<i64> = rows.iter().filter_map(|row| row.balance).collect();
    w.expect_eq(seen, wanted.to_vec(), format!("{when}: the committed balances"));
}

/// Returns the transactions that are prepared at a bank.
pub fn promises(w: &Script<impl Node<View = View>>, bank: Addr) -> Vec<Gid> {
    let branches = see_bank(w, bank).branches;
    branches.iter().filter(|branch| branch.prepared).map(|branch| branch.gid).collect()
}

/// All accounts of these banks, each with its bank.
pub fn all_accounts(banks: &[Addr]) -> Vec<(Addr, Account)> {
    banks.iter().flat_map(|bank| accounts(*bank).map(|account| (*bank, account))).collect()
}

/// Returns stage 4's scenario, with a coordinator and two banks. They don't time out for 5 s, so
/// only the locking rules can end a wait.
pub fn locking() -> Scenario<Cast> {
    patient(coordinated(4, &[A, B]), ms(5_000))
}

/// Returns the address and time for running a node without the simulator.
pub fn moment(me: Addr) -> Moment {
    Moment { me, now: LocalTime::from_micros(1_000_000), wall: WallTime::from_unix_micros(0) }
}
