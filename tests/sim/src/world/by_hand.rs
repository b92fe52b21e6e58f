//! Lets a reader take over a replay after some event, and choose what happens next.
//!
//! This happens inside the test's own run, so the nodes, clients and checkers are exactly the ones
//! that failed. Nothing waits for input: we apply the choices so far, put the next [`Offer`]s in
//! the trace, and end the run. Each new choice replays it from the start.

use crate::check::{Checker, Violation};
use crate::disk::Kept;
use crate::key::Draw;
use crate::scenario::Ask;
use crate::trace::{Kind, Offer, clock_text};
use crate::world::World;
use crate::world::host::Waiting;
use crate::world::network::all_links;
use crate::world::queue::Scheduled;
use node::Node;

/// The pseudo-invariant with which we end the run to wait for the next choice.
pub(super) const TAKEN_OVER: &str = "taken over by hand";
/// The menu offers the next request of at most this many idle clients.
const MAX_OFFERED_CLIENTS: usize = 4;

/// What a choice does. Messages are identified by ID, and nodes, timers and clients by index.
#[derive(Clone, Copy)]
enum Action {
    Deliver(u64),
    DeliverCopy(u64),
    Lose(u64),
    Fire {
        node: usize,
        timer: usize,
    },
    Crash(usize),
    Restart(usize),
    Pause(usize),
    Resume(usize),
    FinishSync(usize),
    Isolate(usize),
    Heal,
    Ask(u32),
    /// Releases the held messages, and runs the simulation for this many microseconds.
    Run(u64),
}

/// The available choices. Each offer describes the action with the same index.
#[derive(Default)]
struct Menu {
    offers: Vec<Offer>,
    actions: Vec<Action>,
}

impl Menu {
    fn add(&mut self, subject: std::fmt::Arguments<'_>, actions: &[(&str, Action)]) {
        for (verb, action) in actions {
            self.offers.push(Offer {
                subject: subject.to_string(),
                deed: verb.to_string(),
            });
            self.actions.push(*action);
        }
    }
}

impl<N: Node, C: Checker<N>> World<N, C> {
    /// If the replay has reached the point where the reader takes over, applies their choices, ends
    /// the run and returns true. Call this between events.
    #[inline]
    pub(crate) fn try_take_over(&mut self) -> bool {
        self.core.net.recorder.is_some() && self.take_over()
    }

    #[inline(never)]
    fn take_over(&mut self) -> bool {
        let Some(choices) = self
            .recorder()
            .and_then(|recorder| recorder.lines.take_due_choices())
        else {
            return false;
        };

        self.core.net.injector.disabled = true;
        self.core.net.cancel_scripted_faults();
        for i in 0..self.core.hosts.len() {
            self.core.hosts[i].planned_interruption = None;
            self.catch_up(i);
        }

        let mut menu = self.menu();
        let mut chosen = Vec::new();
        for index in choices.iter().map(|number| number.wrapping_sub(1)) {
            if self.failed() || index >= menu.actions.len() {
                break;
            }
            chosen.push(menu.offers.swap_remove(index));
            self.carry_out(menu.actions[index]);
            menu = self.menu();
        }

        self.check_so_far();
        if self.failed() {
            menu.offers.clear();
        }
        self.fail(self.addr(0), Violation::new(TAKEN_OVER, ""));
        if let Some(recorder) = self.recorder() {
            recorder.lines.end_with(chosen, menu.offers);
        }
        true
    }

    fn menu(&self) -> Menu {
        use Action::*;
        let mut menu = Menu::default();

        let times = [
            ("10 ms", Run(10_000)),
            ("100 ms", Run(100_000)),
            ("1 s", Run(1_000_000)),
        ];
        menu.add(format_args!("run without further faults for"), &times);

        self.offer_messages(&mut menu);
        self.offer_nodes(&mut menu);
        if self.net().links.iter().any(|link| link.cuts > 0) {
            menu.add(format_args!("the cut links"), &[("repair", Heal)]);
        }
        self.offer_requests(&mut menu);
        menu
    }

    fn offer_messages(&self, menu: &mut Menu) {
        use Action::*;
        let scenario = self.scenario();
        let net = self.net();
        let name = |i: usize| &scenario.places[i].name;

        let mut links = Vec::new();
        for packet in net.in_flight() {
            // On a FIFO link, only the oldest message is offered.
            if net.fifo.is_some() && links.contains(&(packet.from, packet.to)) {
                continue;
            }
            links.push((packet.from, packet.to));
            let id = packet.id;
            let text = (scenario.show.msg)(&packet.msg).text;
            let from = name(packet.from.into());
            let to = name(packet.to.into());
            let actions = [
                ("deliver", Deliver(id)),
                ("deliver a copy", DeliverCopy(id)),
                ("lose", Lose(id)),
            ];
            let when = self.describe_departure(id);
            menu.add(format_args!("{text} from {from} to {to}{when}"), &actions);
        }
    }

    /// Returns a suffix such as `, sent at 4.000 ms`, which tells similar messages apart.
    fn describe_departure(&self, id: u64) -> String {
        let recorder = self.net().recorder.as_ref();
        match recorder.and_then(|recorder| recorder.lines.departure(id)) {
            Some(event) if event.k == Kind::Dup => format!(", copied at {}", clock_text(event.t)),
            Some(event) => format!(", sent at {}", clock_text(event.t)),
            None => String::new(),
        }
    }

    fn offer_requests(&self, menu: &mut Menu) {
        let scenario = self.scenario();
        let idle = self.idle_clients().unwrap_or_default();
        for client in idle.into_iter().take(MAX_OFFERED_CLIENTS) {
            if let Some(ask) = self.next_ask(client) {
                let who = &scenario.clients[client as usize].name;
                let op = (scenario.show.op)(&ask.op);
                menu.add(
                    format_args!("{op} from {who} to {}", scenario.name_of(ask.node)),
                    &[("ask", Action::Ask(client))],
                );
            }
        }
    }

    fn offer_nodes(&self, menu: &mut Menu) {
        use Action::*;
        let scenario = self.scenario();
        let name = |i: usize| &scenario.places[i].name;
        for (i, host) in self.core.hosts.iter().enumerate() {
            let actions: &[_] = match (host.machine.is_up(), host.is_ready()) {
                _ if host.gone => &[],
                (false, _) => &[("restart", Restart(i))],
                (true, false) => &[("crash", Crash(i)), ("resume", Resume(i))],
                (true, true) => &[
                    ("crash", Crash(i)),
                    ("pause", Pause(i)),
                    ("cut off", Isolate(i)),
                ],
            };
            menu.add(format_args!("{}", name(i)), actions);
            if host.machine.is_syncing() {
                menu.add(
                    format_args!("{}", name(i)),
                    &[("end its sync", FinishSync(i))],
                );
            }

            for (nth, (timer, due)) in host.timer_deadlines().enumerate() {
                let timer = (scenario.show.timer)(timer);
                let due = clock_text(host.true_time(due).as_micros());
                let fire = Fire {
                    node: i,
                    timer: nth,
                };
                menu.add(
                    format_args!("the timer {timer} of {}, due at {due}", name(i)),
                    &[("fire", fire)],
                );
            }
        }
    }

    fn next_ask(&self, client: u32) -> Option<Ask<N>> {
        let draw = Draw::new(self.core.handlers, client.into());
        (self.scenario().clients[client as usize].next)(&self.next_turn(client, draw))
    }

    fn carry_out(&mut self, action: Action) {
        let nodes = self.core.hosts.len() as u16;
        match action {
            Action::Deliver(id) | Action::DeliverCopy(id) | Action::Lose(id) => {
                let net = &mut self.core.net;
                let Some(mut packet) = net.take_in_flight(id) else {
                    return;
                };
                if let Action::Lose(_) = action {
                    return net.lose(&packet);
                }
                if let Action::DeliverCopy(_) = action {
                    let copy = net.duplicate(&packet);
                    net.schedule(std::mem::replace(&mut packet, copy), 0);
                }
                self.deliver(packet.to.into(), Waiting::Message(packet));
            }
            Action::Fire { node, timer } => {
                let Some((timer, due)) = self.host(node).timer_deadlines().nth(timer) else {
                    return;
                };
                let timer = timer.clone();
                let due = self.host(node).true_time(due).as_micros();
                self.postpone_all(due.max(self.now()));
                self.fire(node, &timer);
            }
            Action::Crash(i) => {
                self.crash_keeping(i, |_, _| Kept::SYNCED);
                self.show_crash(i, "");
            }
            Action::Restart(i) => self.boot(i),
            Action::Pause(i) => self.pause(i),
            Action::Resume(i) => self.resume(i),
            Action::FinishSync(i) => self.finish_sync(i),
            Action::Isolate(i) => {
                let isolated = i as u16;
                for (from, to) in all_links(nodes) {
                    if from != to && (from == isolated || to == isolated) {
                        self.cut_link(from, to);
                    }
                }
            }
            Action::Heal => {
                for (from, to) in all_links(nodes) {
                    // Overlapping partitions can have cut a link several times.
                    while self.net().is_cut(from, to) {
                        self.heal_link(from, to);
                    }
                }
            }
            Action::Ask(client) => {
                if let Some(ask) = self.next_ask(client) {
                    self.prompt(client, ask);
                }
            }
            Action::Run(time) => {
                // A saved path can let time pass without firing the timers that are due.
                self.postpone_all(self.now());
                self.core.net.release_all();

                let until = self.now() + time;
                self.run_until(until);
                if !self.failed() {
                    self.skip_to(until);
                }
            }
        }
    }

    /// Jumps ahead to `until`, and reschedules every event that was due by then for that time.
    pub(super) fn postpone_all(&mut self, until: u64) {
        let queue = &mut self.core.net.queue;
        let mut overdue = Vec::new();
        while let Some((_, event)) = queue.pop_until(until) {
            if !matches!(event, Scheduled::Timer { .. }) {
                overdue.push(event);
            }
        }
        for event in overdue {
            queue.push(until, event);
        }

        for (index, host) in (0..).zip(&mut self.core.hosts) {
            host.unqueue_timers(until);
            host.requeue_timers(index, until, queue);
        }
        self.skip_to(until);
    }
}
