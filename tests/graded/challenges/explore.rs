//! What `cargo lab explore challenges` offers: one small scene for each challenge, and the paths
//! that were saved in them.

#![allow(dead_code)] // a scene needs only the nodes and the promises of its challenge

pub mod support {
    pub mod closing_time;
    mod common;
    pub mod first_come;
    pub mod group_chat;
    pub mod head_count;
    pub mod moving_day;
    pub mod own_consensus;
    pub mod price_tag;
    pub mod roll_call;
    pub mod trip_desk;
    pub mod understudy;
    pub mod vouchers;
    use super::support;
    pub use common::*;
}

use challenges::given;
use node::{Addr, Node, Plain};
use sim::internal::interactive::{self, AnyScene, Scene};
use sim::judge::{Linearizable, Service};
use sim::linear::Model;
use sim::{grade, ms};
use std::time::Duration;
use support::{closing_time, head_count, roll_call, understudy};
use support::{first_come, group_chat, moving_day, own_consensus, price_tag, trip_desk, vouchers};

fn scenes() -> Vec<Box<dyn AnyScene>> {
    vec![
        moving_day(),
        price_tag(),
        vouchers(),
        group_chat(),
        trip_desk(),
        first_come(),
        own_consensus(),
        roll_call(),
        understudy(),
        head_count(),
        closing_time(),
    ]
}

/// Every scene keeps track of time, because a design may rely on its timeouts.
fn timed<N: Node>(scene: Scene<N>) -> Box<dyn AnyScene> {
    Box::new(scene.timed(ms(100)))
}

/// Pairs each of `nodes` with each of `ops`.
fn each<O: Clone>(nodes: &[Addr], ops: &[O]) -> Vec<(Addr, O)> {
    nodes.iter().flat_map(|node| ops.iter().map(|op| (*node, op.clone()))).collect()
}

fn moving_day() -> Box<dyn AnyScene> {
    use given::moving_day::{Op, RequestId, Resize};
    use moving_day::{Counters, FIRST_MEMBERS, SERVERS};
    // Each operation has a client of its own, so the operations can be asked in any order.
    let request = |client| RequestId { client, number: 0 };
    let add = |key| Op::Add { request: request(key), key, amount: 1 };
    let get = |key| Op::Get { request: request(2 + key), key };
    let resize = Resize { number: 1, from: FIRST_MEMBERS.to_vec(), to: vec![Addr(1), Addr(3)] };
    let scene = Scene::new("moving-day", moving_day::servers(), Linearizable(WithIds(Counters)))
        .watching(["Linearizable"])
        .asking(each(&SERVERS[..3], &[add(0), add(1), get(0), get(1)]))
        .asking([(SERVERS[0], Op::Resize(resize))]);
    timed(scene)
}

fn price_tag() -> Box<dyn AnyScene> {
    use given::price_tag::{Op, Tag};
    let change = Op::Change { item: 0, tag: Tag { version: 1, cents: 120 } };
    let scene = Scene::new("price-tag", price_tag::shop(), price_tag::Promises::default())
        .watching(["NoOldPrice", "RealPrice", "Stored"])
        .asking(each(&price_tag::FRONTS, &[Op::Read { item: 0 }, change]));
    timed(scene)
}

fn vouchers() -> Box<dyn AnyScene> {
    let take = |(office, customer)| (Addr(office), given::vouchers::Op::Take { customer });
    let scene = Scene::new("vouchers", vouchers::offices(3), vouchers::Promises(3))
        .watching(["NoVoucherTwice", "SameAnswer", "NoneLeftIsTrue"])
        .asking([(1, 11), (1, 12), (1, 13), (2, 21), (3, 31)].map(take));
    timed(scene)
}

fn group_chat() -> Box<dyn AnyScene> {
    use given::group_chat::Op::{Post, Read};
    let post = |(phone, text)| (Addr(phone), Post(text));
    let scene = Scene::new("group-chat", group_chat::phones(), group_chat::Promises::default())
        .watching(["EachPostOnce", "NothingVanishes", "CausalOrder"])
        .asking([(1, 11), (1, 12), (2, 21), (3, 31)].map(post))
        .asking(each(&group_chat::PHONES, &[Read]));
    timed(scene)
}

fn trip_desk() -> Box<dyn AnyScene> {
    use trip_desk::{DESK, Promises, SUPPLIERS, is_sold_out};
    // One trip that all suppliers offer, and one for which only the last supplier is sold out.
    let book = |sold_out: [bool; 3]| {
        let fits = |trip: &u32| SUPPLIERS.map(|(addr, _)| is_sold_out(addr, *trip)) == sold_out;
        (1..1_000).find(fits).map(|trip| (DESK, given::trip_desk::Op::Book(trip)))
    };
    let scene = Scene::new("trip-desk", trip_desk::agency(), Promises { calm: Duration::MAX })
        .watching(["BookedIsTrue", "SameAnswer"])
        .asking([[false; 3], [false, false, true]].into_iter().filter_map(book));
    timed(scene)
}

fn first_come() -> Box<dyn AnyScene> {
    use given::first_come::Op::{Claim, Lookup};
    let ops = [Claim { name: 0, user: 1 }, Claim { name: 0, user: 2 }, Lookup { name: 0 }];
    let scene = Scene::new("first-come", first_come::registrars(), Linearizable(first_come::Names))
        .watching(["Linearizable"])
        .asking(each(&first_come::REGISTRARS, &ops));
    timed(scene)
}

fn own_consensus() -> Box<dyn AnyScene> {
    use given::own_consensus::{Id, Op};
    // Each operation has a client of its own, so the operations can be asked in any order.
    let append = |client, letter| Op::Append { id: Id(client, 1), key: 0, letter };
    let get = |client| Op::Get { id: Id(client, 1), key: 0 };
    let cluster = own_consensus::cluster::<challenges::own_consensus::Server>(3);
    let scene = Scene::new("own-consensus", cluster, Linearizable(WithIds(own_consensus::Texts)))
        .watching(["Linearizable"])
        .asking(each(
            &own_consensus::SERVERS[..3],
            &[append(0, 'a'), append(1, 'b'), get(2), get(3)],
        ));
    timed(scene)
}

fn roll_call() -> Box<dyn AnyScene> {
    let scene = Scene::new("roll-call", roll_call::servers(3), roll_call::Promises::default())
        .watching(["Noticed", "NoFalseAlarm", "TakenBack"])
        .asking(each(&roll_call::addrs(3), &[given::roll_call::Op::WhoIsAlive]));
    timed(scene)
}

fn understudy() -> Box<dyn AnyScene> {
    use given::understudy::{Op, RequestId};
    use understudy::{Counters, SERVERS};
    // Each operation has a client of its own, so the operations can be asked in any order.
    let request = |client| RequestId { client, number: 0 };
    let add = |client, amount| Op::Add { request: request(client), key: 0, amount };
    let get = |client| Op::Get { request: request(client), key: 0 };
    let scene = Scene::new("understudy", understudy::store(), Linearizable(WithIds(Counters)))
        .watching(["Linearizable"])
        .asking(each(&SERVERS, &[add(0, 1), add(1, 10), get(2), get(3)]));
    timed(scene)
}

fn head_count() -> Box<dyn AnyScene> {
    use given::head_count::Op::{Pass, Read};
    // Each door has one passage, so the operations can be asked in any order.
    let pass = |(door, change)| (Addr(door), Pass { seq: 1, change });
    let scene = Scene::new("head-count", head_count::doors(), head_count::Promises)
        .watching(["CountedOnce"])
        .asking([(1, 1), (2, 1), (3, -1)].map(pass))
        .asking(each(&head_count::DOORS, &[Read]));
    timed(scene)
}

fn closing_time() -> Box<dyn AnyScene> {
    use closing_time::{Accounts, Balanced, Conduct, TELLERS};
    use given::closing_time::{Op, Transfer};
    let pay = |id, from, amount| Op::Pay(Transfer { id, from, to: 1 - from, amount });
    let promises = (Balanced::new(2), Conduct::default(), Linearizable(WithIds(Accounts(2))));
    let scene = Scene::new("closing-time", closing_time::bank(2), promises)
        .watching(["Balanced", "Linearizable", "AppliedOnce", "GentleAudit"])
        .asking(each(&TELLERS, &[pay(1, 0, 30), pay(2, 1, 5), Op::Audit(3), Op::Audit(4)]));
    timed(scene)
}

/// A service whose operations have IDs. In a scene, an operation can be sent again after it was
/// answered. It then has no effect, and gets its original response. A repeated read may return the
/// current value instead.
#[derive(Clone, PartialEq, Eq, Hash)]
struct WithIds<S>(S);

impl<S: Model<Op: Plain, Ret: Plain>> Model for WithIds<S> {
    type Op = S::Op;
    type Ret = S::Ret;
    type Key = S::Key;
    /// The service's state, and the operations so far with their answers.
    type State = (S::State, Vec<(S::Op, Option<S::Ret>)>);

    fn key(&self, op: &S::Op) -> S::Key {
        self.0.key(op)
    }

    fn start(&self, key: &S::Key) -> Self::State {
        (self.0.start(key), Vec::new())
    }

    fn apply(&self, state: &Self::State, op: &S::Op, ret: Option<&S::Ret>) -> Option<Self::State> {
        let (now, mut done) = state.clone();
        let next = self.0.apply(&now, op, ret);
        let is_repeated = done.iter().any(|(earlier, _)| earlier == op);
        let this = (op.clone(), ret.cloned());
        if is_repeated && !done.contains(&this) && next.as_ref() != Some(&now) {
            return None;
        }
        done.push(this);
        Some((if is_repeated { now } else { next? }, done))
    }
}

impl<S: Service<Op: Plain, Ret: Plain>> Service for WithIds<S> {
    const INVARIANT: &'static str = S::INVARIANT;

    fn is_try_again(ret: &S::Ret) -> bool {
        S::is_try_again(ret)
    }
}

#[test]
#[ignore = "answers the page of `cargo lab explore challenges`"]
fn by_hand() {
    interactive::serve(&scenes());
}

#[test]
fn saved_paths() {
    grade("saved paths", |t| interactive::saved(t, "challenges", &scenes()));
}
