//! Stage 3: storage for the data that the lock protects. The storage can't see the lock. All it
//! sees is the token that comes with each write.

mod order;

use crate::message::{Msg, Op, Ret, StorageReply, StorageRequest, Timer};
use crate::names::{Name, Owner, RequestId, Token, Value};
use crate::view::{CellView, StorageView};
use node::{Addr, Ctx, LocalTime, Node, OpId, load, save};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

/// The configuration of a [`Storage`].
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct StorageConfig {
    /// How long the device takes for one write.
    pub write_time: Duration,
}

/// The file that holds all the cells, as a `BTreeMap<Name, Cell>`. The storage reads it at startup.
/// [`node::save`] writes it, and [`node::DiskRef::sync`] makes it durable.
pub const CELLS_FILE: &str = "cells";

/// A cell's content and the token it was written with. They're stored as one value so that a crash
/// can't separate them.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct Cell {
    /// The content.
    pub value: Value,
    /// The writer's fencing token.
    pub token: Token,
    /// The writer.
    pub owner: Owner,
}

/// A write that's waiting for the device.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Queued {
    /// The client that gets the reply.
    pub from: Addr,
    /// The ID to put in the reply.
    pub id: RequestId,
    /// The name of the cell.
    pub name: Name,
    /// The new content of the cell.
    pub cell: Cell,
}

/// Storage with a slow device. Writes wait in a queue and take effect one at a time. The
/// queue has no limit, because this node only exists to show what happens to a delayed write.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Storage {
    cells: BTreeMap<Name, Cell>,
    queue: VecDeque<Queued>,
}

impl Storage {
    /// **Task 3.3** (reject an old writer early): returns the reply for a client that wants to
    /// write to the cell `name` with `token`.
    ///
    /// - If a later holder of the lock has already written to this cell, the reply is
    ///   [`StorageReply::Stale`] with the newest token.
    /// - Otherwise, it's [`StorageReply::Done`].
    ///
    /// The write itself arrives later, and a `Done` here doesn't promise that it will be accepted.
    fn open(&self, name: &Name, token: Token) -> StorageReply {
        match self.cells.get(name) {
            // An equal token is the same holder. With `>=`, its second write would be refused.
            Some(cell) if cell.token > token => StorageReply::Stale { newest: cell.token },
            _ => StorageReply::Done,
        }
    }

    /// **Task 3.4** (reject an old write): applies or rejects the write `queued`, now that the
    /// device has reached it. The writer gets the reply in a [`Msg::FromStorage`].
    ///
    /// - If a later holder of the lock has written to this cell, the write doesn't change anything,
    ///   and the reply is [`StorageReply::Stale`] with the newest token.
    /// - Otherwise, the cell gets the new content, and the reply is [`StorageReply::Done`].
    ///
    /// The same holder may write as many times as it likes. A write counts even if the cell already
    /// has the same content.
    ///
    /// Once a `Done` has been sent, a crash must not undo the write or let an older write in again.
    fn take_effect(&mut self, cx: &mut Ctx<'_, Self>, queued: Queued) {
        // A check on arrival is too early: token 33 would pass while 34 still waits in the queue,
        // and then overwrite it.
        let reply = self.open(&queued.name, queued.cell.token);
        if reply == StorageReply::Done {
            self.cells.insert(queued.name, queued.cell);
            save(&mut cx.disk(), CELLS_FILE, &self.cells);
            // Otherwise a crash after our `Done` could lose the value, and let an old token in.
            cx.disk().sync(CELLS_FILE);
        }
        cx.send(queued.from, Msg::FromStorage(queued.id, reply));
    }
}

impl Node for Storage {
    type Config = StorageConfig;
    type Msg = Msg;
    type Timer = Timer;
    type Op = Op;
    type Ret = Ret;
    type View = StorageView;

    fn boot(cx: &mut Ctx<'_, Self>) -> Self {
        Storage {
            cells: load(&cx.disk(), CELLS_FILE).unwrap_or_default(),
            queue: VecDeque::new(),
        }
    }

    fn on_message(&mut self, cx: &mut Ctx<'_, Self>, from: Addr, msg: Msg) {
        let Msg::ToStorage(id, request) = msg else {
            return;
        };
        match request {
            StorageRequest::Open { name, token } => {
                let reply = self.open(&name, token);
                cx.send(from, Msg::FromStorage(id, reply));
            }
            StorageRequest::Write {
                name,
                token,
                owner,
                value,
            } => {
                if self.queue.is_empty() {
                    cx.set_timer(Timer::Device, cx.cfg().write_time);
                }
                let cell = Cell {
                    value,
                    token,
                    owner,
                };
                self.queue.push_back(Queued {
                    from,
                    id,
                    name,
                    cell,
                });
            }
        }
    }

    fn on_timer(&mut self, cx: &mut Ctx<'_, Self>, timer: Timer) {
        if timer == Timer::Device
            && let Some(queued) = self.queue.pop_front()
        {
            if order::admit(cx, &queued) {
                self.take_effect(cx, queued);
            }
            if !self.queue.is_empty() {
                cx.set_timer(Timer::Device, cx.cfg().write_time);
            }
        }
    }

    fn on_op(&mut self, cx: &mut Ctx<'_, Self>, id: OpId, _op: Op) {
        cx.ret(id, Ret::NotHere);
    }

    fn view(&self, _now: LocalTime) -> StorageView {
        let cells = self.cells.iter().map(|(name, cell)| CellView {
            name: name.clone(),
            value: cell.value.clone(),
            owner: cell.owner.clone(),
            token: cell.token,
        });
        StorageView {
            cells: cells.collect(),
        }
    }
}
