//! [`Balancer`] picks a passing shop for each request from a hash ring, by the request's show or,
//! for `Request::Pay`, by the order's ID. It never retries.

use crate::address::Service;
use crate::call::{Call, CallId, Reply};
use crate::machine::{Cx, Input, Part, next_life};
use crate::message::{Envelope, Msg, Op, Ret, Timer};
use hash_ring::{Member, Ring, Space, hash_key};
use node::{Addr, OpId};
use services::Instance;
use services::shop::{Request, SERVICE};
use std::num::NonZeroU32;
use std::time::Duration;

/// How often the balancer asks the registry.
const POLL: Duration = sim::ms(100);
const POINTS: NonZeroU32 = NonZeroU32::new(64).unwrap();

pub(crate) struct Balancer {
    last_call: CallId,
    /// The last list that the registry has sent, and its ring.
    passing: Vec<Instance>,
    ring: Ring,
}

impl Balancer {
    pub(crate) fn boot(cx: &mut Cx<'_>) -> Self {
        cx.set_timer(Timer::Tick, POLL);
        Balancer {
            last_call: CallId::first(cx.me(), next_life(cx)),
            passing: Vec::new(),
            ring: ring_of(&[]),
        }
    }

    /// The shop that owns the request's key on the ring. A shop's port is the number of its node.
    fn owner(&self, request: &Request) -> Option<Addr> {
        let key = match request {
            Request::Pay(order) => &order.id,
            Request::Buy(ticket) => &ticket.show,
            Request::Seats { show } | Request::List { show } => show,
        };
        let owner = self.ring.owner(hash_key(key.as_bytes()))?;
        let instance = self.passing.iter().find(|it| it.id == owner.as_str())?;
        Some(Addr(instance.address.port().into()))
    }
}

fn ring_of(instances: &[Instance]) -> Ring {
    let mut ring = Ring::new(Space::new(64), POINTS);
    for instance in instances {
        ring.insert(Member::new(&instance.id), 1);
    }
    ring
}

impl Part for Balancer {
    fn handle(&mut self, cx: &mut Cx<'_>, input: Input) {
        match input {
            Input::Timer(Timer::Tick) => {
                cx.set_timer(Timer::Tick, POLL);
                let envelope = Envelope {
                    id: self.last_call.advance(),
                    call: Call::Passing { service: SERVICE.into() },
                    request: None,
                    fault: None,
                    at: None,
                };
                cx.send(Service::Registry.front(), Msg::Call(envelope));
            }
            Input::Message(_, Msg::Return(id, Ok(Reply::Instances(passing))))
                if id == self.last_call && passing != self.passing =>
            {
                self.ring = ring_of(&passing);
                self.passing = passing;
            }
            Input::Op(id, Op::Ask(request)) => match self.owner(&request) {
                Some(shop) => cx.send(shop, Msg::Request(id.number(), request)),
                None => cx.ret(id, Ret::NoShop),
            },
            Input::Message(_, Msg::Answer(number, answer)) => {
                cx.ret(OpId::external(number), Ret::Answer(answer));
            }
            _ => {}
        }
    }
}
