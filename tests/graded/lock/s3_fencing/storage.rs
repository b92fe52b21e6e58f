//! The storage rejects writes from an earlier holder.

use super::*;

#[test]
fn the_holder_may_write_several_times() {
    grade("D-I2 Fencing", |t| {
        t.script(&fenced(&[A]), Fencing::default(), |w| {
            takes(w, A, FREE);
            for text in ["one", "two", "three"] {
                writes(w, A, text);
            }
            unlocks(w, A);
            let late = w.op(A, write("four"));
            w.run_for(ms(20));
            told(w, late, Ret::NotHeld, "A writes after unlocking");
            says(w, "three", "A didn't hold the lock for its last write");
        });
    });
}

#[test]
fn the_next_holder_writes_too() {
    grade("D-I2 Fencing", |t| {
        t.script(&fenced(&[A, B]), (), |w| {
            a_is_open(w);
            unlocks(w, A);
            takes(w, B, "A has released the lock");
            writes(w, B, "second");
            writes(w, B, "third");
        });
    });
}

#[test]
fn each_cell_is_checked_separately() {
    grade("D-I2 Fencing", |t| {
        // B writes to a different cell, under a different lock with a newer token.
        t.script(&fenced(&[A, B]), Fencing::default(), |w| {
            takes(w, A, FREE);
            let (name, other) = (Name::from("job"), Name::from("other"));
            let (ttl, wait) = (TTL, None);
            let of_b = other.clone();
            w.op(B, Op::Lock { name: of_b, ttl, wait });
            w.run_for(ms(10));
            let value = Value::from("of B");
            let id = w.op(B, Op::Write { name: other.clone(), value });
            w.run_for(ms(20));
            told(w, id, Ret::Written, "B holds `other` and writes there");
            writes(w, A, "of A");
            w.crash(STORAGE);
            w.restart(STORAGE);
            w.run_for(ms(10));
            for (cell, text) in [(name, "of A"), (other, "of B")] {
                let kept = stands(w, &cell) == Some(Value::from(text));
                let text =
                    format!("{text:?} was written to `{cell}`, but after a restart it is gone");
                w.expect(kept, text);
            }
        });
    });
}

#[test]
fn a_former_holders_delayed_write_is_rejected() {
    grade("D-I2 Fencing", |t| {
        t.script(&fenced(&[A, B]), Fencing::default(), |w| {
            takes(w, A, FREE);
            w.hold(A, STORAGE);
            // This is A's first write, so it starts with an `Open`, which is held back.
            let late = w.op(A, write("from A"));
            w.run_for(ms(150));
            w.pause(A);
            w.run_for(TTL);
            takes(w, B, "A was paused for one TTL");
            writes(w, B, "from B");
            w.resume(A);
            w.release(A, STORAGE);
            w.run_for(ms(50));
            refused(w, late);
        });
        t.script(&fenced(&[A, B]), Fencing::default(), |w| {
            takes(w, A, FREE);
            // This time the storage accepts the `Open`, and the write itself is held back.
            let late = write_under_way(w, A, "from A");
            w.pause(A);
            w.run_for(TTL + TTL / 10);
            takes(w, B, "A was paused for more than a TTL");
            writes(w, B, "from B");
            w.resume(A);
            w.deliver(A, STORAGE, is_write);
            w.run_for(ms(50));
            refused(w, late);
        });
    });
}

#[test]
fn a_paused_writer_is_rejected() {
    grade("D-I2 Fencing", |t| {
        // A is paused for two TTLs just before it sends its write. The storage already knows its
        // token.
        t.script(&fenced(&[A, B]), Fencing::default(), |w| {
            a_is_open(w);
            w.pause_at_effect(A, 0);
            let late = w.op(A, write("from A"));
            w.run_for(TTL * 2);
            takes(w, B, "A was paused for two TTLs");
            writes(w, B, "from B");
            w.resume(A);
            w.run_for(ms(50));
            refused(w, late);
        });
    });
}

#[test]
fn a_token_accepted_earlier_can_be_too_old_when_the_write_arrives() {
    grade("D-I2 Fencing", |t| {
        // The storage has accepted A's token. B writes while A's next write is in flight.
        t.script(&fenced(&[A, B]), Fencing::default(), |w| {
            a_is_open(w);
            w.hold(A, STORAGE);
            let late = w.op(A, write("from A"));
            b_follows_dead_a(w);
            writes(w, B, "from B");
            w.release(A, STORAGE);
            w.run_for(ms(50));
            refused(w, late);
        });
    });
}

#[test]
fn the_check_is_made_when_the_write_takes_effect() {
    grade("D-I2 Fencing", |t| {
        // Both writes are queued for the device, with B's ahead of A's.
        t.script(&fenced(&[A, B]), Fencing::default(), |w| {
            a_is_open(w);
            w.hold(A, STORAGE);
            let late = w.op(A, write("from A"));
            b_follows_dead_a(w);
            writes(w, B, "before");
            w.op(B, write("from B"));
            w.run_for(ms(2));
            w.release(A, STORAGE);
            w.run_for(ms(50));
            refused(w, late);
        });
        t.script(&fenced(&[A, B]), Fencing::default(), |w| {
            takes(w, A, FREE);
            let late = write_under_way(w, A, "from A");
            b_follows_dead_a(w);
            write_under_way(w, B, "from B");
            // A's write arrives before the device gets to B's.
            w.deliver(B, STORAGE, is_write);
            w.run_for(ms(1));
            w.deliver(A, STORAGE, is_write);
            w.run_for(ms(50));
            refused(w, late);
        });
    });
}

#[test]
fn the_storage_keeps_data_and_tokens_across_a_restart() {
    grade("D-I2 Fencing", |t| {
        for cut in 0..5 {
            t.script(&fenced(&[A, B]), Fencing::default(), |w| {
                takes(w, A, FREE);
                let late = write_under_way(w, A, "from A");
                b_follows_dead_a(w);
                let first = w.op(B, write("from B"));
                w.run_for(ms(5));
                w.crash_at_effect(STORAGE, cut);
                w.run_for(ms(15));
                let done = w.answer(first) == Some(&Ret::Written);
                if w.view(STORAGE).is_some() {
                    w.crash(STORAGE);
                }
                w.restart(STORAGE);
                w.run_for(ms(10));
                if done {
                    says(
                        w,
                        "from B",
                        "B's write was answered with Written, and then the storage restarted",
                    );
                    w.release(A, STORAGE);
                    w.run_for(ms(20));
                    refused(w, late);
                }
            });
        }
        // The holder's second write is as durable as its first.
        t.script(&fenced(&[A]), Fencing::default(), |w| {
            a_is_open(w);
            writes(w, A, "second");
            w.crash(STORAGE);
            w.restart(STORAGE);
            w.run_for(ms(10));
            says(
                w,
                "second",
                "A's write was answered with Written, and then the storage restarted",
            );
        });
    });
}

#[test]
fn writing_the_same_content_again_still_counts_as_a_write() {
    grade("D-I2 Fencing", |t| {
        // B writes the value that's already there. Only the writer changes, but that must be
        // durable too.
        for restarts in [false, true] {
            t.script(&fenced(&[A, B]), Fencing::default(), |w| {
                a_is_open(w);
                w.hold(A, STORAGE);
                let late = w.op(A, write("from A"));
                b_follows_dead_a(w);
                writes(w, B, "first");
                if restarts {
                    w.crash(STORAGE);
                    w.restart(STORAGE);
                }
                w.release(A, STORAGE);
                w.run_for(ms(20));
                says(w, "first", "B wrote as the later holder, and then A's older write arrived");
                let lied = w.answer(late) == Some(&Ret::Written);
                w.expect(!lied, "A's write must be rejected, but it was answered with Written");
            });
        }
    });
}

#[test]
fn a_confirmed_write_is_durable_even_while_other_writes_are_waiting() {
    grade("D-I2 Fencing", |t| {
        t.script(&fenced(&[A]), Fencing::default(), |w| {
            a_is_open(w);
            let one = w.op(A, write("one"));
            w.op(A, write("two"));
            w.run_until(ms(50), |w| w.answer(one).is_some());
            told(w, one, Ret::Written, "A holds the lock and writes twice");
            // The storage crashes before the device gets to the second write.
            w.crash(STORAGE);
            w.restart(STORAGE);
            w.run_for(ms(10));
            says(w, "one", "this write was answered with Written, and then the storage crashed");
        });
        each_write_is_durable_before_its_answer(t);
    });
}

fn each_write_is_durable_before_its_answer(t: &mut Test) {
    // The storage crashes between any two effects of a write that does not change the cell's token.
    for cut in 0..8 {
        t.script(&fenced(&[A]), Fencing::default(), |w| {
            a_is_open(w);
            w.crash_at_effect(STORAGE, cut);
            let id = w.op(A, write("second"));
            w.run_for(ms(20));
            if w.view(STORAGE).is_some() {
                w.crash(STORAGE);
            }
            w.restart(STORAGE);
            w.run_for(ms(10));
            if w.answer(id) == Some(&Ret::Written) {
                says(w, "second", "A's write was answered with Written, and the storage crashed");
            }
        });
    }
}

#[test]
fn an_empty_write_counts_too() {
    grade("D-I2 Fencing", |t| {
        t.script(&fenced(&[A, B]), Fencing::default(), |w| {
            a_is_open(w);
            w.hold(A, STORAGE);
            w.op(A, write("from A"));
            b_follows_dead_a(w);
            let cleared = w.op(B, write(""));
            w.run_for(ms(20));
            told(w, cleared, Ret::Written, "B holds the lock and clears the cell");
            w.release(A, STORAGE);
            w.run_for(ms(20));
            let late = stands(w, &name()) == Some(Value::from("from A"));
            let text =
                "B cleared the cell as the later holder, and then A's older write was accepted";
            w.expect(!late, text);
        });
    });
}

#[test]
fn a_write_without_a_token_is_older_than_any_other() {
    grade("D-I2 Fencing", |t| {
        // A has the lock from a server that issues no tokens, B from one that does.
        let plain = CastConfig::Server(ServerConfig::default());
        let scene = fenced(&[A, B]).node(ONE, "lock server without tokens", "server", plain);
        let scene = scene.configured(|addr, cfg| match cfg {
            CastConfig::Session(cfg) if addr == A => cfg.servers = vec![ONE],
            _ => {}
        });
        t.script(&scene, (), |w| {
            takes(w, A, "the lock is free on A's server");
            let late = write_under_way(w, A, "from A");
            takes(w, B, "the lock is free on B's server");
            writes(w, B, "from B");
            w.release(A, STORAGE);
            w.run_for(ms(20));
            refused(w, late);
        });
    });
}

#[test]
fn a_former_holder_is_rejected_no_matter_what_it_writes() {
    grade("D-I2 Fencing", |t| {
        t.script(&fenced(&[A, B]), Fencing::default(), |w| {
            a_is_open(w);
            b_writes_beside_a(w);
            let late = w.op(A, write("from B"));
            w.run_for(ms(20));
            told(w, late, Ret::Stale, "A writes the same content as B, the later holder");
        });
        a_refused_write_changes_no_field_of_the_cell(t);
    });
}

fn a_refused_write_changes_no_field_of_the_cell(t: &mut Test) {
    let cell = |token: u64| CellView {
        name: name(),
        value: Value::from(format!("written with {token}").as_str()),
        owner: Owner::from(format!("holder {token}").as_str()),
        token: Token(token),
    };
    let stale = |newest| StorageReply::Stale { newest: Token(newest) };
    let mut storage = Alone::of(&fenced(&[]), STORAGE);
    // The token of each write, and the newest token after it. The storage restarts after every
    // third write.
    for (nth, (token, newest)) in
        (0..).zip([(5, 5), (2, 5), (3, 5), (4, 5), (7, 7), (6, 7), (5, 7)])
    {
        let CellView { name, value, owner, .. } = cell(token);
        let (id, wanted) = (RequestId { op: nth, seq: 0 }, cell(newest));
        let reply = if token == newest { StorageReply::Done } else { stale(newest) };
        let open = StorageRequest::Open { name: name.clone(), token: Token(token) };
        let write = StorageRequest::Write { name, token: Token(token), owner, value };
        storage.sent.clear();
        storage.receive(A, Msg::ToStorage(id, open));
        storage.receive(A, Msg::ToStorage(id, write));
        storage.run_to(10 * (nth + 1));
        let why =
            format!("write {} has token {token}, and the largest so far is {newest}", nth + 1);
        let seen: Vec<Msg> = storage.sent.drain(..).map(|(_, _, msg)| msg).collect();
        let text = format!("{why}: the replies to the Open and the write");
        t.check_eq(seen, vec![Msg::FromStorage(id, reply); 2], text);
        if nth % 3 == 2 {
            storage = storage.restarted();
        }
        let wanted = View::Storage(StorageView { cells: vec![wanted] });
        t.check_eq(storage.view(), wanted, format!("{why}: the storage afterward"));
    }
}
