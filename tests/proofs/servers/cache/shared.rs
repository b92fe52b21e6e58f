//! Threads that use the shared store, in the orders that shuttle chooses: at each lock, another thread can continue.
//!
//! The feature `shuttle` compiles the store with shuttle's locks.

use cache::wire::Decoder;
use cache::{Clock, StoreConfig};
use cache_server::{SharedStore, serve};
use shuttle::sync::Arc;
use shuttle::thread::spawn;

/// The number of orders of each kind in a test.
const ORDERS: usize = 2000;

/// Runs a test with random orders, with orders that have few switches at critical places (Burckhardt et al., ASPLOS 2010), and
/// with the first orders of a systematic search.
fn explore(test: fn()) {
    shuttle::check_random(test, ORDERS);
    shuttle::check_pct(test, ORDERS, 3);
    shuttle::check_dfs(test, Some(ORDERS));
}

fn store() -> Arc<SharedStore> {
    let memory = 1 << 20;
    let config = StoreConfig {
        memory,
        ..StoreConfig::default()
    };
    Arc::new(SharedStore::with_parts(config, 2))
}

/// The answer to a client.
fn ask(mut store: &SharedStore, request: &str) -> String {
    let mut answer = Vec::new();
    let (_, request) = Decoder::new(1 << 20).advance(request.as_bytes());
    let mut request = request.expect("a whole request");
    let _done = serve(&mut request, &mut store, Clock::default(), &mut answer);
    String::from_utf8(answer).expect("text")
}

/// Runs `client` in three threads, and returns their results.
fn three<T: Send + 'static>(store: &Arc<SharedStore>, client: fn(&SharedStore) -> T) -> Vec<T> {
    let start = |_| {
        let store = Arc::clone(store);
        spawn(move || client(&store))
    };
    let threads: Vec<_> = (0..3).map(start).collect();
    let ended = threads.into_iter().map(|thread| thread.join());
    ended.map(|said| said.expect("no panic")).collect()
}

/// Reads the number, and writes the next one with the command that `how` makes of it and of the item's CAS number.
/// Returns false if the command is rejected.
fn add_one(store: &SharedStore, how: fn(u64, &str) -> String) -> bool {
    let item = ask(store, "gets n\r\n");
    let words: Vec<&str> = item.split_whitespace().collect();
    let number: u64 = words[5].parse().expect("a number");
    ask(store, &how(number + 1, words[4])) == "STORED\r\n"
}

fn counted(client: fn(&SharedStore)) {
    let store = store();
    ask(&store, "set n 0 0 1\r\n0\r\n");
    three(&store, client);
    assert_eq!(ask(&store, "get n\r\n"), "VALUE n 0 1\r\n3\r\nEND\r\n");
}

#[test]
fn no_cas_is_lost() {
    explore(|| {
        counted(|store| {
            while !add_one(store, |next, unique| {
                format!("cas n 0 0 1 {unique}\r\n{next}\r\n")
            }) {}
        });
    });
}

/// Proves that the tested orders include those in which an increment is lost.
#[test]
#[should_panic(expected = "VALUE n 0 1")]
fn a_set_after_a_get_loses_additions() {
    explore(|| {
        counted(|store| {
            add_one(store, |next, _| format!("set n 0 0 1\r\n{next}\r\n"));
        });
    });
}

#[test]
fn no_incr_is_lost() {
    explore(|| counted(|store| drop(ask(store, "incr n 1\r\n"))));
}

#[test]
fn one_reader_of_many_is_to_fetch_what_is_missing() {
    explore(|| {
        let answers = three(&store(), |store| ask(store, "mg k N30 v\r\n"));
        let won = answers
            .iter()
            .filter(|answer| answer.contains(" W"))
            .count();
        let told = answers
            .iter()
            .filter(|answer| answer.contains(" Z"))
            .count();
        assert_eq!((won, told), (1, 2), "{answers:?}");
    });
}

#[test]
fn all_parts_are_counted_and_flushed() {
    explore(|| {
        let store = store();
        three(&store, |store| {
            for key in ["a", "b", "c", "d"] {
                ask(store, &format!("set {key} 0 0 1\r\nx\r\n"));
            }
        });
        assert!(ask(&store, "stats\r\n").contains("STAT curr_items 4\r\nSTAT total_items 12\r\n"));
        ask(&store, "flush_all\r\n");
        assert_eq!(ask(&store, "get a b c d\r\n"), "END\r\n");
    });
}
