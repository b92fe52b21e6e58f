//! [`Proxy`]: the front of the store and of the log. It finds the leader among the replicas.

use super::Backend;
use crate::address::Service;
use crate::call::CallId;
use crate::machine::{Cx, Input};
use crate::message::{Envelope, Msg, Timer};
use node::Addr;
use services::Error;
use sim::ms;
use std::collections::BTreeMap;
use std::time::Duration;

/// A replica that has not answered a call after this time no longer counts as the leader.
const SILENCE: Duration = ms(100);
/// How long to wait before sending a rejected call to the next replica, and how many times to do
/// that.
const PAUSE: Duration = ms(20);
const REDIRECTS: u32 = 15;

struct Forwarded {
    envelope: Envelope,
    to: Addr,
    redirects: u32,
}

/// Forwards calls to the leader. It retries a call only if a replica has said that it has not
/// accepted the call.
pub(super) struct Proxy {
    replicas: [Addr; 3],
    /// The replica that probably leads.
    leader: Addr,
    calls: BTreeMap<CallId, Forwarded>,
}

impl Proxy {
    pub(super) fn boot(cx: &mut Cx<'_>) -> Self {
        let service = Service::of(cx.me()).expect("a front belongs to a service");
        Proxy { replicas: service.replicas(), leader: service.inner(1), calls: BTreeMap::new() }
    }

    fn forward(&mut self, cx: &mut Cx<'_>, envelope: Envelope, redirects: u32) {
        let (id, to) = (envelope.id, self.leader);
        cx.send(to, Msg::Call(envelope.clone()));
        cx.set_timer(Timer::Timeout(id), SILENCE);
        self.calls.insert(id, Forwarded { envelope, to, redirects });
    }

    /// Switches to the next replica, unless the proxy has already moved on from `failed`.
    fn distrust(&mut self, failed: Addr) {
        if self.leader == failed {
            let next = self.replicas.into_iter().find(|replica| *replica > failed);
            self.leader = next.unwrap_or(self.replicas[0]);
        }
    }
}

impl Backend for Proxy {
    fn serve(&mut self, cx: &mut Cx<'_>, envelope: Envelope) {
        self.forward(cx, envelope, 0);
    }

    fn handle(&mut self, cx: &mut Cx<'_>, input: Input) {
        match input {
            Input::Message(_, Msg::Return(id, result)) => {
                cx.cancel_timer(Timer::Timeout(id));
                self.calls.remove(&id);
                cx.send(id.caller(), Msg::Return(id, result));
            }
            Input::Message(from, Msg::NotLeader(id, leader)) => {
                self.distrust(from);
                self.leader = leader.unwrap_or(self.leader);
                cx.cancel_timer(Timer::Timeout(id));
                cx.set_timer(Timer::Redirect(id), PAUSE);
            }
            Input::Timer(Timer::Redirect(id)) => match self.calls.remove(&id) {
                Some(call) if call.redirects < REDIRECTS => {
                    self.forward(cx, call.envelope, call.redirects + 1);
                }
                _ => cx.send(id.caller(), Msg::Return(id, Err(Error::NotDone))),
            },
            Input::Timer(Timer::Timeout(id)) => {
                if let Some(call) = self.calls.remove(&id) {
                    self.distrust(call.to);
                }
            }
            _ => {}
        }
    }
}
