//! The events of a replay: all of them, each with its line of code and with what it has changed in
//! its service.

use super::{Placed, Says, Story, Told};
use crate::address::{Service, is_shop};
use crate::call::Reply;
use crate::draw::choice::Choice;
use crate::draw::contents::{Contents, plain};
use crate::draw::words::Words;
use node::Addr;
use sim::internal::trace::{Class, Event, Kind};

impl Story<'_> {
    /// All events with their details. The chosen events are marked.
    pub(in crate::draw) fn detailed(&self, chosen: &Choice<'_>) -> Vec<Event> {
        let words = Words::wide(&chosen.orders);
        let requests = self
            .requests
            .iter()
            .map(|(number, it)| (&it.1, None, chosen.requests.contains(number)));
        let calls = (0..)
            .zip(&self.calls)
            .map(|(place, it)| (&it.events, Some(it), chosen.calls.contains(&place)));
        let mut all = Vec::new();
        for (group, call, is_chosen) in requests.chain(calls).chain([(&self.faults, None, true)]) {
            for placed in group.0.iter().filter(|it| !matches!(it.says, Says::Effect(_))) {
                let (mut event, mut place) = (placed.labelled(call, &words), placed.place);
                // The simulator has recorded the lines and the values of this crate, not those of
                // the shop.
                let recorded = event.d.take().unwrap_or_default();
                event.detail().chosen = is_chosen;
                match event.k {
                    Kind::Op => event.detail().name = recorded.name,
                    Kind::Ret | Kind::Drop | Kind::Send => event.detail().remark = recorded.remark,
                    Kind::Note => event.detail().begins = true,
                    _ => {}
                }
                let mut effect = None;
                if let Some(call) = call {
                    self.describe(call, placed, &mut event);
                    // A service's work on a call is one step, at the moment at which the call takes
                    // effect.
                    if let (
                        Some(moment),
                        (Says::Call, Kind::Recv) | (Says::Result(Ok(_)), Kind::Send),
                    ) = (call.took_effect, (placed.says, event.k))
                    {
                        (event.t, place) = moment;
                        effect = call
                            .reply
                            .filter(|_| event.k == Kind::Recv)
                            .map(|it| (&call.envelope.call, it));
                    }
                }
                all.push((place, event, effect));
            }
        }
        let shown =
            all.iter().map(|it| &it.1).filter(|it| it.d.as_ref().is_some_and(|it| it.chosen));
        for (place, mut event, is_chosen) in self.printed(shown, &words) {
            event.detail().chosen = is_chosen;
            all.push((place, event, None));
        }
        all.sort_by_key(|(place, event, _)| (event.t, event.k != Kind::Resume, *place));
        let mut contents = Contents::default();
        for (_, event, effect) in &mut all {
            match (effect, event.k, Service::of(Addr(event.n))) {
                (Some(effect), ..) => contents.apply(event.t, *effect, event.detail()),
                (_, Kind::Up, Some(service)) => contents.start(service, event.detail()),
                _ => {}
            }
        }
        all.into_iter().map(|(_, event, _)| event).collect()
    }

    fn describe(&self, told: &Told<'_>, placed: &Placed<'_>, event: &mut Event) {
        let envelope = told.envelope;
        let at = envelope.at.map_or(String::new(), sim::internal::trace::line_of);
        match (placed.says, event.k) {
            (Says::Call, Kind::Send) => {
                let asked = envelope
                    .request
                    .map(|number| (number, self.requests.get(&number).and_then(|it| it.0)));
                event.m += &match asked {
                    Some((number, request)) => match request.and_then(|it| it.order()) {
                        Some(order) => format!(" (for {order})"),
                        None => format!(" (for call#{number})"),
                    },
                    None if is_shop(Addr(event.n)) => " (in the background)".into(),
                    None => String::new(),
                };
                if let Some(value) = envelope.call.value() {
                    event.detail().whole = format!("{} = {}", envelope.call.key(), plain(value));
                }
                event.detail().at = at;
            }
            (Says::Result(Ok(Reply::Value(Some(value)))), Kind::Send) => event.m = plain(value),
            (Says::Result(Ok(Reply::Cached(Some(item)))), Kind::Send) => {
                event.m = plain(&item.value)
            }
            (Says::Result(Ok(Reply::Records(all))), Kind::Send) if !all.is_empty() => {
                event.detail().whole = format!("{all:?}")
            }
            (Says::Result(Ok(Reply::Whether(false))), Kind::Send) => event.c = Some(Class::Refusal),
            (Says::Result(_), Kind::Recv) | (Says::GaveUp, _) => event.detail().at = at,
            (_, Kind::Drop) if envelope.fault.is_some() => {
                event.detail().remark = "the test's fault".into()
            }
            _ => {}
        }
    }
}
