//! A flipped bit in a synced file stops the node that reads it.

use crate::support::{closing_time, first_come, group_chat, head_count, moving_day};
use crate::support::{own_consensus, price_tag, trip_desk, understudy, vouchers};
use challenges::given;
use node::{Addr, Node};
use sim::{Scenario, grade, ms};

/// The length and the checksum of a record.
const HEADER: usize = 8;

/// Asks `ops` of node 1. Then each of `files` gets each flipped bit in turn, and its node must stop
/// when it restarts, or at the latest when it is asked again.
fn stops<N: Node>(scenario: Scenario<N>, ops: &[N::Op], files: &[(Addr, File)]) {
    grade("Stops", |t| {
        t.script(&scenario.stops_on("broken disk"), (), |world| {
            for op in ops {
                world.run_for(ms(500));
                world.op(Addr(1), op.clone());
            }
            world.run_for(ms(500));
            for (node, file) in files {
                let (File::Value(name) | File::Log(name)) = file;
                let whole = world.file(*node, name).expect("the node has written this file");
                let bytes = match file {
                    File::Value(_) => whole.len(),
                    File::Log(_) => HEADER + usize::from(whole[0]),
                };
                world.crash(*node);
                for bit in 0..8 * bytes {
                    world.damage(*node, name, |content| {
                        content.clone_from(&whole);
                        content[bit / 8] ^= 1 << (bit % 8);
                    });
                    world.restart(*node);
                    if world.stopped(*node).is_none() {
                        world.op(*node, ops[0].clone());
                    }
                    let text = format!("{node} runs although bit {bit} of {name:?} is wrong");
                    world.expect(world.stopped(*node).is_some(), text);
                }
            }
        });
    });
}

enum File {
    Value(&'static str),
    /// Only its first record is damaged, because a last one can pass for a torn write.
    Log(&'static str),
}

#[test]
fn moving_day() {
    use given::moving_day::{Op, Resize};
    let from = moving_day::FIRST_MEMBERS.to_vec();
    let resize = Op::Resize(Resize { number: 1, from, to: moving_day::SERVERS.to_vec() });
    stops(moving_day::servers(), &[resize], &[(Addr(1), File::Value("store"))]);
}

#[test]
fn price_tag() {
    use given::price_tag::{Op, Tag};
    let change = Op::Change { item: 0, tag: Tag { version: 1, cents: 120 } };
    let files = [(Addr(1), File::Value("boots")), (price_tag::DATABASE, File::Value("rows"))];
    stops(price_tag::shop(), &[change], &files);
}

#[test]
fn vouchers() {
    let take = given::vouchers::Op::Take { customer: 1 };
    stops(vouchers::offices(6), &[take], &[(Addr(1), File::Value("books"))]);
}

#[test]
fn group_chat() {
    let posts = [1, 2].map(given::group_chat::Op::Post);
    stops(group_chat::phones(), &posts, &[(Addr(1), File::Log("posts"))]);
}

#[test]
fn trip_desk() {
    let trips = [1, 2].map(given::trip_desk::Op::Book);
    let (airline, _) = trip_desk::SUPPLIERS[0];
    let files = [(trip_desk::DESK, File::Log("steps")), (airline, File::Log("orders"))];
    stops(trip_desk::agency(), &trips, &files);
}

#[test]
fn first_come() {
    let claim = given::first_come::Op::Claim { name: 1, user: 10 };
    let files = [(Addr(2), File::Value("name-1")), (Addr(3), File::Value("boots"))];
    stops(first_come::registrars(), &[claim], &files);
}

#[test]
fn own_consensus() {
    use given::own_consensus::{Id, Op};
    let append = Op::Append { id: Id(0, 1), key: 1, letter: 'a' };
    let cluster = own_consensus::cluster::<challenges::own_consensus::Server>(3);
    // Server 1 may be a follower, and refuse. The election writes records anyway.
    stops(cluster.success(|_| true), &[append], &[(Addr(2), File::Log("votes"))]);
}

#[test]
fn understudy() {
    use given::understudy::{Op, RequestId};
    let get = Op::Get { request: RequestId { client: 0, number: 0 }, key: 7 };
    let roster = (understudy::SERVICE, File::Value("roster"));
    stops(understudy::store(), &[get], &[(Addr(1), File::Value("incarnation")), roster]);
}

#[test]
fn head_count() {
    let pass = given::head_count::Op::Pass { seq: 1, change: 1 };
    stops(head_count::doors(), &[pass], &[(Addr(1), File::Value("tally"))]);
}

#[test]
fn closing_time() {
    use given::closing_time::{Op, Transfer};
    let pay = Op::Pay(Transfer { id: 1, from: 0, to: 1, amount: 30 });
    let files = [
        (Addr(1), File::Value("starts")),
        (closing_time::STORES[1], File::Log("changes")),
        (closing_time::ORACLE, File::Value("reserved")),
    ];
    stops(closing_time::bank(2), &[pay], &files);
}
