//! `bank-server` without a socket: both protocols, and its bounds.

use crate::client::Client;
use bytes::BytesMut;
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt, DuplexStream, duplex};
use tokio::task::{LocalSet, spawn_local, yield_now};
use tokio::time::timeout;
use tx_server::bank::{BankConfig, Server};
use tx_server::wire::{Format, Opening, Request, Startup, Target, oid};

/// Runs a test on a clock that jumps to the next timer when nothing else is to be done.
pub fn paused<T>(test: impl Future<Output = T>) -> T {
    let mut runtime = tokio::runtime::Builder::new_current_thread();
    let runtime = runtime.enable_all().start_paused(true).build();
    let runtime = runtime.expect("a runtime");
    runtime.block_on(LocalSet::new().run_until(test))
}

/// A server with the accounts alice (100) and bob (50).
pub fn config() -> BankConfig {
    BankConfig {
        accounts: vec![("alice".into(), 100), ("bob".into(), 50)],
        ..BankConfig::default()
    }
}

/// A server that is run like this, in memory.
pub fn start(config: BankConfig) -> Server {
    Server::start(config).expect("a server in memory starts")
}

/// See [`config`].
pub fn server() -> Server {
    start(config())
}

/// A stream to the server.
pub fn stream(server: &Server) -> DuplexStream {
    let (ours, theirs) = duplex(1 << 16);
    let server = server.clone();
    spawn_local(async move { server.talk(theirs).await });
    ours
}

/// A session.
pub async fn connect(server: &Server) -> Client<DuplexStream> {
    Client::begin(stream(server)).await
}

/// `sql` as a client library runs it: prepared, described, with parameters and results in binary.
fn prepared<'a>(sql: &'a str, types: Vec<u32>, values: Vec<Option<&'a [u8]>>) -> Vec<Request<'a>> {
    vec![
        Request::Parse {
            name: "s0",
            sql,
            types,
        },
        Request::Describe(Target::Statement("s0")),
        Request::Bind {
            portal: "",
            statement: "s0",
            formats: vec![Format::Binary],
            values,
            results: vec![Format::Binary],
        },
        Request::Execute {
            portal: "",
            rows: 0,
        },
        Request::Close(Target::Statement("s0")),
        Request::Sync,
    ]
}

#[test]
fn parameters_and_results_can_be_binary() {
    paused(async {
        let mut client = connect(&server()).await;
        let ten = 10_i64.to_be_bytes();
        let update = "update accounts set balance = balance - $1 where id = $2 returning balance";
        client
            .send(&prepared(update, vec![], vec![Some(&ten), Some(b"alice")]))
            .await;
        assert_eq!(
            client.answers().await,
            "ParseComplete | ParameterDescription([20, 25]) | [balance:20] | BindComplete \
             | (\\x00\\x00\\x00\\x00\\x00\\x00\\x00Z) | UPDATE 1 | CloseComplete | idle"
        );
        // As psycopg sends the number 5, and a name without a type.
        let five = 5_i16.to_be_bytes();
        let types = vec![oid::INT2, 0];
        client
            .send(&prepared(update, types, vec![Some(&five), Some(b"alice")]))
            .await;
        let answers = client.answers().await;
        assert!(
            answers.contains("ParameterDescription([21, 25])"),
            "{answers}"
        );
        assert!(answers.contains("\\x00U) | UPDATE 1"), "{answers}");
        // 135 to the base 10,000: one digit, the first place, no sign, nothing behind the point.
        client
            .send(&prepared(
                "select sum(balance) from accounts",
                vec![],
                vec![],
            ))
            .await;
        let answers = client.answers().await;
        let sum = "(\\x00\\x01\\x00\\x00\\x00\\x00\\x00\\x00\\x00\\x87)";
        assert!(answers.contains(sum), "{answers}");
    });
}

#[test]
fn after_an_error_messages_are_ignored_up_to_sync() {
    paused(async {
        let mut client = connect(&server()).await;
        let mut requests = prepared("select * from nowhere", vec![], vec![]);
        requests.pop();
        requests.extend(prepared("delete from accounts", vec![], vec![]));
        client.send(&requests).await;
        assert_eq!(client.answers().await, "ERROR 42P01 | idle");
        let left = client.ask("select count(*) from accounts").await;
        assert_eq!(left, "[count:20] | (2) | SELECT 1 | idle");
        client
            .send(&[
                Request::Execute {
                    portal: "x",
                    rows: 0,
                },
                Request::Sync,
            ])
            .await;
        assert_eq!(client.answers().await, "ERROR 34000 | idle");
        // A client may ask for the error before it sends its `Sync`.
        let unknown = Request::Describe(Target::Statement("x"));
        client.send(&[unknown, Request::Flush]).await;
        let error = timeout(Duration::from_secs(60), client.message()).await;
        let error = error.expect("it comes before the `Sync`");
        assert_eq!(error.map(|message| message.kind()), Some(b'E'));
        client.send(&[Request::Sync]).await;
        assert_eq!(client.answers().await, "idle");
        let wrong = [Some(&b"abc"[..])];
        let sql = "select balance from accounts where balance = $1";
        client.send(&prepared(sql, vec![], wrong.to_vec())).await;
        assert!(client.answers().await.ends_with("ERROR 22P03 | idle"));
    });
}

#[test]
fn messages_up_to_sync_are_one_transaction() {
    paused(async {
        let mut client = connect(&server()).await;
        let run = |sql| {
            let mut requests = prepared(sql, vec![], vec![]);
            requests.pop();
            requests
        };
        let mut requests = run("update accounts set balance = 0 where id = 'alice'");
        requests.extend(run("update accounts set balance = -1 where id = 'bob'"));
        requests.push(Request::Sync);
        client.send(&requests).await;
        assert!(client.answers().await.ends_with("ERROR 23514 | idle"));
        let sum = client.ask("select sum(balance) from accounts").await;
        assert_eq!(sum, "[sum:1700] | (150) | SELECT 1 | idle");
    });
}

#[test]
fn a_portal_gives_as_many_rows_as_are_asked_for() {
    paused(async {
        let mut client = connect(&server()).await;
        let sql = "select id from accounts order by id";
        let execute = Request::Execute {
            portal: "p",
            rows: 1,
        };
        let bind = Request::Bind {
            portal: "p",
            statement: "",
            formats: vec![],
            values: vec![],
            results: vec![],
        };
        let parse = Request::Parse {
            name: "",
            sql,
            types: vec![],
        };
        client
            .send(&[parse, bind, execute.clone(), execute, Request::Sync])
            .await;
        assert_eq!(
            client.answers().await,
            "ParseComplete | BindComplete | (alice) | PortalSuspended | (bob) | SELECT 1 | idle"
        );
    });
}

#[test]
fn an_empty_portal_lasts_until_its_transaction_ends() {
    paused(async {
        let mut client = connect(&server()).await;
        let parse = Request::Parse {
            name: "",
            sql: "",
            types: vec![],
        };
        let bind = Request::Bind {
            portal: "p",
            statement: "",
            formats: vec![],
            values: vec![],
            results: vec![],
        };
        let execute = Request::Execute {
            portal: "p",
            rows: 0,
        };
        let describe = Request::Describe(Target::Portal("p"));

        client.send(&[parse, bind, execute.clone()]).await;
        client
            .send(&[describe, execute.clone(), Request::Sync])
            .await;
        assert_eq!(
            client.answers().await,
            "ParseComplete | BindComplete | EmptyQueryResponse | NoData | EmptyQueryResponse | idle"
        );

        client.send(&[execute, Request::Sync]).await;
        assert_eq!(client.answers().await, "ERROR 34000 | idle");
    });
}

#[test]
fn a_session_is_the_same_wherever_its_bytes_are_cut() {
    paused(async {
        let mut bytes = BytesMut::new();
        let user = [("user".to_string(), "me".to_string())];
        Opening::Ssl.write(&mut bytes);
        Opening::Startup(Startup {
            minor: 0,
            parameters: user.to_vec(),
        })
        .write(&mut bytes);
        let ten = 10_i64.to_be_bytes();
        let update = "update accounts set balance = balance - $1 where id = $2";
        let mut requests = prepared(update, vec![], vec![Some(&ten), Some(b"alice")]);
        requests.push(Request::Query("select * from accounts where id = 'alice'"));
        requests.push(Request::Terminate);
        requests.iter().for_each(|each| each.write(&mut bytes));
        for at in 0..bytes.len() {
            let mut stream = stream(&server());
            let (first, second) = bytes.split_at(at);
            for piece in [first, second] {
                stream.write_all(piece).await.expect("it reads");
                yield_now().await;
                yield_now().await;
            }
            let mut answer = Vec::new();
            stream.read_to_end(&mut answer).await.expect("it closes");
            assert_eq!(answer.first(), Some(&b'N'), "cut at byte {at}");
            let answer = answer.escape_ascii().to_string();
            assert!(answer.contains("UPDATE 1"), "cut at byte {at}: {answer}");
            assert!(answer.contains("\\x0290"), "cut at byte {at}: {answer}");
        }
    });
}

#[test]
fn a_malformed_message_ends_the_statement_or_the_session() {
    paused(async {
        let server = server();
        let mut client = connect(&server).await;
        client.write(b"Q\0\0\0\x0912345").await;
        assert_eq!(client.answers().await, "ERROR 08P01 | idle");
        client.write(b"Q\0\0\0\x06\xe4\0").await;
        assert_eq!(client.answers().await, "ERROR 22021 | idle");
        client.write(b"B\0\0\0\x04").await;
        client.send(&[Request::Sync]).await;
        assert_eq!(client.answers().await, "ERROR 08P01 | idle");
        assert!(client.ask("select 1").await.contains("(1)"));
        for bytes in [&b"Q\x7f\0\0\0"[..], b"Q\0\0\0\x03", b"y\0\0\0\x04"] {
            let mut client = connect(&server).await;
            client.write(bytes).await;
            assert_eq!(client.answers().await, "FATAL 08P01");
        }
        // A text that is as deep as it is long.
        let mut client = connect(&server).await;
        for sql in [
            "(".repeat(100_000),
            "-(".repeat(100_000),
            "1+".repeat(100_000),
            "not ".repeat(100_000),
            // The left side of `between` counts twice, so it doubles with each pair of parentheses.
            "(".repeat(30) + "1" + &" between 0 and 1)".repeat(30),
        ] {
            let answer = client.ask(&format!("select {sql}")).await;
            assert_eq!(answer, "ERROR 54001 | idle");
        }
        let nested = "select * from (".repeat(10_000);
        assert_eq!(client.ask(&nested).await, "ERROR 54001 | idle");
    });
}

#[test]
fn a_client_may_be_silent_but_not_in_the_middle_of_a_message() {
    paused(async {
        let server = server();
        let mut client = connect(&server).await;
        tokio::time::advance(Duration::from_secs(3600)).await;
        assert!(client.ask("select 1").await.contains("(1)"));
        client.write(b"Q\0\0").await;
        assert_eq!(client.answers().await, "FATAL 08006");
        let mut silent = stream(&server);
        let mut answer = Vec::new();
        silent.read_to_end(&mut answer).await.expect("it closes");
        assert!(answer.escape_ascii().to_string().contains("08006"));
    });
}

#[test]
fn a_full_server_says_so() {
    paused(async {
        let server = start(BankConfig {
            max_clients: 1,
            max_prepared: 1,
            ..config()
        });
        let mut client = connect(&server).await;
        let mut bytes = BytesMut::new();
        let parameters = vec![("user".into(), "me".into())];
        Opening::Startup(Startup {
            minor: 0,
            parameters,
        })
        .write(&mut bytes);
        let mut other = stream(&server);
        other.write_all(&bytes).await.expect("it reads");
        let mut answer = Vec::new();
        other.read_to_end(&mut answer).await.expect("it closes");
        assert!(answer.escape_ascii().to_string().contains("C53300"));
        client
            .ask("begin; delete from accounts where id = 'bob'; prepare transaction 'a'")
            .await;
        client
            .ask("begin; delete from accounts where id = 'alice'")
            .await;
        assert_eq!(
            client.ask("prepare transaction 'b'").await,
            "ERROR 53200 | idle"
        );
        // Nothing of it is left.
        assert_eq!(
            client.ask("delete from accounts where id = 'alice'").await,
            "DELETE 1 | idle"
        );
    });
}

#[test]
fn a_result_has_at_most_as_many_columns_as_in_postgresql() {
    paused(async {
        let mut client = connect(&server()).await;
        let ones = |count| format!("select {}", vec!["1"; count].join(","));
        assert!(client.ask(&ones(1664)).await.ends_with("SELECT 1 | idle"));
        assert_eq!(client.ask(&ones(1665)).await, "ERROR 54011 | idle");
        let stars = vec!["*"; 100].join(",");
        let squared = format!("select {stars} from (select {stars} from accounts) a");
        assert_eq!(client.ask(&squared).await, "ERROR 54011 | idle");
    });
}

#[test]
fn a_setting_can_be_spelled_in_several_ways() {
    paused(async {
        let server = server();
        let mut client = connect(&server).await;
        for (setting, reply) in [
            ("lock_timeout = '1d'", "SET"),
            ("lock_timeout = '1w'", "ERROR 22023"),
            ("default_transaction_read_only = false", "SET"),
            ("default_transaction_read_only = 0", "SET"),
            ("default_transaction_read_only = true", "ERROR 0A000"),
            ("standard_conforming_strings = true", "SET"),
            ("standard_conforming_strings = false", "ERROR 0A000"),
        ] {
            let replied = client.ask(&format!("set {setting}")).await;
            assert_eq!(replied, format!("{reply} | idle"), "{setting}");
        }
    });
}

/// Binds `select 1` to `portal`, and returns the server's responses.
async fn open_portal(client: &mut Client<DuplexStream>, portal: &str) -> String {
    let parse = Request::Parse {
        name: "",
        sql: "select 1",
        types: vec![],
    };
    let bind = Request::Bind {
        portal,
        statement: "",
        formats: vec![],
        values: vec![],
        results: vec![],
    };
    client.send(&[parse, bind, Request::Sync]).await;
    client.answers().await
}

const PORTAL_OPENED: &str = "ParseComplete | BindComplete | in transaction";

#[test]
fn the_unnamed_portal_can_be_replaced_at_the_limit() {
    paused(async {
        let mut client = connect(&server()).await;
        client.ask("begin").await;
        for number in 1..1000 {
            open_portal(&mut client, &format!("p{number}")).await;
        }

        assert_eq!(open_portal(&mut client, "").await, PORTAL_OPENED);
        assert_eq!(open_portal(&mut client, "").await, PORTAL_OPENED);
        let rejected = open_portal(&mut client, "extra").await;
        assert_eq!(rejected, "ParseComplete | ERROR 53400 | failed");
    });
}

#[test]
fn a_portal_does_not_survive_into_the_next_transaction() {
    paused(async {
        for end in ["commit", "rollback", "prepare transaction 't'"] {
            let mut client = connect(&server()).await;
            client.ask("begin").await;
            assert_eq!(open_portal(&mut client, "p").await, PORTAL_OPENED);

            client.ask(&format!("{end}; begin")).await;
            assert_eq!(open_portal(&mut client, "p").await, PORTAL_OPENED, "{end}");
        }
    });
}

#[test]
fn a_finished_portal_does_not_report_its_change_again() {
    paused(async {
        let mut client = connect(&server()).await;
        let sql = "update accounts set balance = balance - 10 where id = 'alice'";
        let mut requests = prepared(sql, vec![], vec![]);
        let execute = Request::Execute {
            portal: "",
            rows: 0,
        };
        requests.insert(requests.len() - 2, execute);

        client.send(&requests).await;
        let responses = client.answers().await;
        assert!(
            responses.ends_with("BindComplete | UPDATE 1 | ERROR 55000 | idle"),
            "{responses}"
        );
    });
}

#[test]
fn a_finished_portal_that_returns_rows_reports_that_it_has_no_more() {
    paused(async {
        let mut client = connect(&server()).await;
        let sql = "update accounts set balance = balance - 10 where id = 'alice' returning id";
        let mut requests = prepared(sql, vec![], vec![]);
        let execute = Request::Execute {
            portal: "",
            rows: 0,
        };
        requests.insert(requests.len() - 2, execute);

        client.send(&requests).await;
        let responses = client.answers().await;
        assert!(
            responses.ends_with("(alice) | UPDATE 1 | UPDATE 0 | CloseComplete | idle"),
            "{responses}"
        );
    });
}
