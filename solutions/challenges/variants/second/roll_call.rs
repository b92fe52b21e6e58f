//! Roll Call with gossiped heartbeats. No message says that a server is dead: its heartbeat just stops growing.

use crate::given::checked;
use crate::given::roll_call::{Config, Op, Ret};
use node::{Addr, Ctx, LocalTime, Node, OpId};
use serde::{Deserialize, Serialize};
use std::time::Duration;

const FILE: &str = "starts";
const ROUND: Duration = Duration::from_millis(100);
const DEAD_AFTER: Duration = Duration::from_secs(4);

/// It only grows, also across a restart.
#[derive(
    Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize,
)]
pub struct Heartbeat {
    start: u32,
    round: u64,
}

/// One server. Its lists are in the order of `Config::servers`.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Server {
    place: usize,
    heartbeats: Vec<Heartbeat>,
    grown_at: Vec<LocalTime>,
}

impl Node for Server {
    type Config = Config;
    type Msg = Vec<Heartbeat>;
    type Timer = ();
    type Op = Op;
    type Ret = Ret;
    type View = ();

    fn boot(cx: &mut Ctx<'_, Self>) -> Self {
        let start = checked::load(&cx.disk(), FILE).unwrap_or(0u32) + 1;
        checked::save(&mut cx.disk(), FILE, &start);
        cx.disk().sync(FILE);
        cx.set_timer_within((), Duration::ZERO..ROUND);
        let servers = &cx.cfg().servers;
        let place = servers.iter().position(|it| *it == cx.me());
        let place = place.expect("the configuration lists this server");
        let mut heartbeats = vec![Heartbeat::default(); servers.len()];
        heartbeats[place].start = start;
        Server { place, heartbeats, grown_at: vec![cx.now(); servers.len()] }
    }

    fn on_op(&mut self, cx: &mut Ctx<'_, Self>, id: OpId, _: Op) {
        let all = cx.cfg().servers.iter().zip(&self.grown_at);
        let dead = all.filter(|(it, at)| **it != cx.me() && cx.now().since(**at) > DEAD_AFTER);
        let dead = dead.map(|(server, _)| *server).collect();
        cx.ret(id, Ret::AllBut(dead));
    }

    fn on_message(&mut self, cx: &mut Ctx<'_, Self>, _: Addr, theirs: Vec<Heartbeat>) {
        for (place, heartbeat) in theirs.into_iter().enumerate() {
            if heartbeat > self.heartbeats[place] {
                self.heartbeats[place] = heartbeat;
                self.grown_at[place] = cx.now();
            }
        }
    }

    fn on_timer(&mut self, cx: &mut Ctx<'_, Self>, (): ()) {
        self.heartbeats[self.place].round += 1;
        let servers = &cx.cfg().servers;
        let other = self.place + 1 + cx.choose(servers.len() as u32 - 1) as usize;
        cx.send(servers[other % servers.len()], self.heartbeats.clone());
        cx.set_timer((), ROUND);
    }

    fn view(&self, _now: LocalTime) {}
}
