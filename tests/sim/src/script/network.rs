//! The methods with which a script controls the network.
//!
//! A message's fate is decided when it leaves its node. After that, these methods can only affect
//! it if it's held.

use super::Script;
use crate::time::micros;
use node::{Addr, Node};
use std::time::Duration;

/// How many of a link's held messages a failure lists.
const MAX_LISTED_MESSAGES: usize = 3;

impl<N: Node> Script<N> {
    /// Holds back the messages that `from` sends to `to` from now on. Messages that are already in
    /// flight still arrive, so call this before the one that you want to catch is sent. While the
    /// link is cut, new messages are lost instead.
    #[track_caller]
    pub fn hold(&mut self, from: Addr, to: Addr) {
        let (from, to) = self.link(from, to);
        self.world.net_mut().hold(from, to);
    }

    /// Holds all links, so that you can [`Script::deliver`] new messages one by one. Messages that
    /// are already in flight still arrive by themselves.
    #[track_caller]
    pub fn hold_all(&mut self) {
        let nodes = self.world.addrs().len() as u16;
        for from in 0..nodes {
            for to in 0..nodes {
                self.world.net_mut().hold(from, to);
            }
        }
    }

    /// Stops holding the link. Its held messages leave now, in the order in which they were sent,
    /// and take the link's delay. They arrive even if the link is cut.
    #[track_caller]
    pub fn release(&mut self, from: Addr, to: Addr) {
        let (from, to) = self.link(from, to);
        self.world.net_mut().release(from, to);
    }

    /// Calls [`Script::release`] on every link.
    #[track_caller]
    pub fn release_all(&mut self) {
        let nodes = self.world.addrs().len() as u16;
        for from in 0..nodes {
            for to in 0..nodes {
                self.world.net_mut().release(from, to);
            }
        }
    }

    /// Returns the held messages as (sender, receiver, message), in the order they were sent. This
    /// doesn't include messages in flight.
    pub fn waiting(&self) -> Vec<(Addr, Addr, &N::Msg)> {
        self.world.net().held()
    }

    /// Delivers the first held message from `from` to `to` that `predicate` accepts, right now and
    /// even if the link is cut. The test fails if there is none. A message in flight doesn't count.
    #[track_caller]
    pub fn deliver(&mut self, from: Addr, to: Addr, predicate: impl Fn(&N::Msg) -> bool) {
        let (sender, receiver) = self.link(from, to);
        if !self.world.deliver_held(sender, receiver, &predicate) {
            self.fail_no_such_message(from, to);
        }
        self.unwind_if_failed();
    }

    /// Loses the first held message from `from` to `to` that `predicate` accepts. The test fails if
    /// there is none. A message in flight doesn't count.
    #[track_caller]
    pub fn lose(&mut self, from: Addr, to: Addr, predicate: impl Fn(&N::Msg) -> bool) {
        let (sender, receiver) = self.link(from, to);
        if !self.world.lose_held(sender, receiver, &predicate) {
            self.fail_no_such_message(from, to);
        }
    }

    #[track_caller]
    fn fail_no_such_message(&mut self, from: Addr, to: Addr) {
        let label = self.world.scenario().show.msg;
        let mut labels: Vec<String> = self
            .waiting()
            .into_iter()
            .filter(|(sender, receiver, _)| (*sender, *receiver) == (from, to))
            .map(|(_, _, msg)| format!("`{}`", label(msg).text))
            .collect();
        if labels.len() > MAX_LISTED_MESSAGES {
            let more = labels.len() - MAX_LISTED_MESSAGES;
            labels.truncate(MAX_LISTED_MESSAGES);
            labels.push(format!("and {more} more"));
        }

        let waiting = if labels.is_empty() {
            "Nothing is waiting on that link".to_string()
        } else {
            format!("That link only has {}", labels.join(", "))
        };
        self.fail(format!(
            "the test expects a particular message here, but no such message is waiting from \
             {from} to {to}. {waiting}"
        ));
    }

    /// Loses the next `n` messages that `from` sends to `to`. Messages that are already in flight
    /// or held aren't affected.
    #[track_caller]
    pub fn drop_next(&mut self, from: Addr, to: Addr, n: usize) {
        let (from, to) = self.link(from, to);
        self.world.net_mut().drop_next(from, to, n);
    }

    /// Duplicates the next message from `from` to `to`. The copy arrives `later` after the
    /// original, except that with [`Scenario::fifo()`](crate::Scenario::fifo()), both arrive at the
    /// later time.
    ///
    /// Messages that are already in flight or held aren't copied. If the link holds the original,
    /// the copy still arrives by itself.
    #[track_caller]
    pub fn duplicate_next(&mut self, from: Addr, to: Addr, later: Duration) {
        let (from, to) = self.link(from, to);
        self.world.net_mut().duplicate_next(from, to, micros(later));
    }

    /// Sets the delay of the messages from `from` to `to` that are sent or released from now on.
    /// Those already in flight keep their arrival time, so a new message can overtake them, except
    /// with [`Scenario::fifo()`](crate::Scenario::fifo()).
    #[track_caller]
    pub fn delay(&mut self, from: Addr, to: Addr, delay: Duration) {
        let (from, to) = self.link(from, to);
        self.world.net_mut().set_delay(from, to, micros(delay));
    }

    /// Loses the messages that `from` sends to `to` from now on. Messages that are already in
    /// flight still arrive, and held ones stay held. To lose one of those, [`Script::hold`] the
    /// link before it's sent, and then [`Script::lose`] it.
    ///
    /// A message that's still waiting in its node for a slow sync or a pause only counts as sent
    /// when it leaves.
    #[track_caller]
    pub fn cut_link(&mut self, from: Addr, to: Addr) {
        let (from, to) = self.link(from, to);
        if !self.world.net().is_cut(from, to) {
            self.world.cut_link(from, to);
        }
        self.unwind_if_failed();
    }

    /// Restores the link from `from` to `to`. Lost messages stay lost, and a held link stays held.
    #[track_caller]
    pub fn heal_link(&mut self, from: Addr, to: Addr) {
        let (from, to) = self.link(from, to);
        self.world.heal_link(from, to);
        self.unwind_if_failed();
    }

    /// Cuts all links of `addr`, in both directions. As with [`Script::cut_link`], messages that
    /// are already in flight still arrive.
    #[track_caller]
    pub fn isolate(&mut self, addr: Addr) {
        for other in self.world.addrs().to_vec() {
            if other != addr {
                self.cut_link(addr, other);
                self.cut_link(other, addr);
            }
        }
    }

    /// Cuts all links between the groups, in both directions. A node that is in no group keeps its
    /// links. As with [`Script::cut_link`], messages that are already in flight still arrive.
    #[track_caller]
    pub fn partition(&mut self, groups: &[&[Addr]]) {
        for (i, group) in groups.iter().enumerate() {
            for other in groups.iter().skip(i + 1) {
                for &a in *group {
                    for &b in *other {
                        self.cut_link(a, b);
                        self.cut_link(b, a);
                    }
                }
            }
        }
    }

    /// Calls [`Script::heal_link`] on every link.
    #[track_caller]
    pub fn heal(&mut self) {
        let nodes = self.world.addrs().len() as u16;
        for from in 0..nodes {
            for to in 0..nodes {
                self.world.heal_link(from, to);
            }
        }
        self.unwind_if_failed();
    }

    /// Counts the messages from `from` to `to` that satisfy `predicate`, whether or not they
    /// arrived.
    pub fn count_sent(&self, from: Addr, to: Addr, predicate: impl Fn(&N::Msg) -> bool) -> usize {
        self.count_sent_dyn(from, to, &predicate)
    }

    fn count_sent_dyn(&self, from: Addr, to: Addr, predicate: &dyn Fn(&N::Msg) -> bool) -> usize {
        let (from, to) = self.link(from, to);
        let sent = self.world.net().sent(from, to);
        sent.iter().filter(|msg| predicate(msg)).count()
    }
}
