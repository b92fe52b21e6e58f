use super::bank;
use dist_commit::{Account, Action, Cast, Gid, Job, Op, Ret, Row};
use node::Addr;
use sim::internal::{Map, Set};
use sim::txn::{End, Level, Mop, Txn, check};
use sim::{Call, Checker, Step, Violation};

/// **F-I8 Atomic visibility.** The committed transactions must appear to have run one at a time,
/// each at some point between its request and its response.
///
/// We model an account as the list of transactions that changed it. Their order comes from the
/// banks' views, and what a transaction saw comes from the rows in its result. Plain reads
/// guarantee nothing, so they're left out.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct Serializable {
    versions: Map<Key, Vec<Gid>>,
}

type Key = (Addr, Account);

impl Checker<Cast> for Serializable {
    fn after(&mut self, step: &Step<'_, Cast>) -> Result<(), Violation> {
        step.require_history();
        for row in bank(step).into_iter().flat_map(|bank| &bank.accounts) {
            if let Some(writer) = row.writer {
                let versions = self.versions.entry((step.node, row.account.clone())).or_default();
                if versions.last() != Some(&writer) {
                    versions.push(writer);
                }
            }
        }
        Ok(())
    }

    fn at_end(&mut self, step: &Step<'_, Cast>) -> Result<(), Violation> {
        let label = "F-I8 Atomic visibility";
        let (mut txns, mut known) = (Vec::new(), Set::new());
        for call in step.calls() {
            if let Op::Run(jobs) = &call.op {
                txns.extend(
                    self.told(call, jobs, &mut known)
                        .map_err(|why| Violation::unknown(label, why))?,
                );
            }
        }
        // These transactions never returned to their clients, but their writes are visible.
        let mut silent: Map<Gid, Vec<Mop<Key, Gid>>> = Map::new();
        for (key, versions) in &self.versions {
            for gid in versions.iter().filter(|gid| !known.contains(*gid)) {
                silent.entry(*gid).or_default().push(Mop::Append(key.clone(), *gid));
            }
        }
        let silent = silent.into_iter().map(|(_, it)| it);
        txns.extend(silent.map(|mops| Txn { mops, end: End::Unknown, begun: 0, ended: None }));
        check(&txns, Level::StrictSerializable)
            .map_err(|anomaly| Violation::new(label, anomaly.to_string()))
    }
}

impl Serializable {
    /// Returns the history's entry for `call`, or `None` if its client wasn't told the outcome.
    fn told(
        &self,
        call: &Call<Op, Ret>,
        jobs: &[Job],
        known: &mut Set<Gid>,
    ) -> Result<Option<Txn<Key, Gid>>, String> {
        let of_job = |job: &Job| {
            job.statements.iter().map(move |s| (job.participant, s.clone())).collect::<Vec<_>>()
        };
        let statements = jobs.iter().flat_map(of_job);
        let mut mops = Vec::new();
        let (gid, end) = match call.answer() {
            Some(Ret::Committed { gid, rows }) => {
                let mut own = Set::new();
                for ((at, statement), (_, row)) in statements.zip(rows) {
                    let key = (at, statement.account);
                    if statement.action != Action::Read {
                        let seen = self.seen(&key, row, own.contains(&key).then_some(*gid))?;
                        mops.push(Mop::Read(key.clone(), seen));
                    }
                    if statement.action.writes() && own.insert(key.clone()) {
                        mops.push(Mop::Append(key, *gid));
                    }
                }
                (*gid, End::Committed)
            }
            Some(Ret::Aborted { gid, .. }) => {
                let changed = statements.filter(|(_, statement)| statement.action.writes());
                let keys: Set<Key> =
                    changed.map(|(at, statement)| (at, statement.account)).collect();
                mops.extend(keys.into_iter().map(|key| Mop::Append(key, *gid)));
                (*gid, End::Aborted)
            }
            _ => return Ok(None),
        };
        known.insert(gid);
        let ended = call.rets.last().map(|ret| ret.order);
        Ok(Some(Txn { mops, end, begun: call.asked_order, ended }))
    }

    /// Returns the transactions that had changed an account by the time a statement read it.
    fn seen(&self, key: &Key, row: &Row, own: Option<Gid>) -> Result<Vec<Gid>, String> {
        let versions = self.versions.get(key).map_or(&[][..], Vec::as_slice);
        let last = match row.writer {
            None => 0,
            Some(writer) => match versions.iter().position(|gid| *gid == writer) {
                Some(at) => at + 1,
                None => {
                    return Err(format!("no bank ever showed transaction {writer} as committed"));
                }
            },
        };
        Ok(versions[..last].iter().copied().chain(own).collect())
    }
}
