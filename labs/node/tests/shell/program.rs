//! Tests a server's options, its listener and its shutdown.

use crate::local;
use node::shell::{BadOptions, Options, ShellError, accept, listen, serve_clients};
use std::future::{pending, ready};
use std::io::ErrorKind;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::sync::oneshot;
use tokio::task::spawn_local;

fn read(words: &[&str]) -> Result<(String, u16, bool), BadOptions> {
    let mut options = Options::of(words);
    let (mut listen, mut threads, mut quiet) = (String::new(), 1, false);
    while let Some(option) = options.next()? {
        match option.as_str() {
            "--listen" => listen = options.text()?,
            "--threads" => threads = options.parse("a number from 0 to 65535")?,
            "--quiet" => quiet = true,
            _ => return Err(options.unknown()),
        }
    }
    Ok((listen, threads, quiet))
}

#[test]
fn options_stand_in_any_order_and_both_forms() {
    let expected = Ok(("h:1".to_string(), 4, true));
    assert_eq!(
        read(&["--quiet", "--listen", "h:1", "--threads=4"]),
        expected
    );
    assert_eq!(read(&[]), Ok((String::new(), 1, false)));
    assert_eq!(read(&["--listen", "h:1", "-h"]), Err(BadOptions::Help));
    assert_eq!(read(&["--help"]), Err(BadOptions::Help));
}

#[test]
fn a_wrong_command_line_is_told_by_its_word() {
    let wrong = [
        (&["--listne", "h:1"][..], "there is no option --listne"),
        (&["-x"], "there is no option -x"),
        (&["--listen"], "--listen needs a value"),
        (
            &["--threads", "four"],
            "--threads needs a number from 0 to 65535",
        ),
        (&["h:1"], "unexpected argument \"h:1\""),
        (&["--quiet=yes"], "--quiet"),
    ];
    for (words, says) in wrong {
        match read(words) {
            Err(BadOptions::Wrong(why)) => assert!(why.contains(says), "{words:?}: {why}"),
            other => panic!("{words:?}: {other:?}"),
        }
    }
}

#[test]
fn an_address_that_is_taken_is_named() {
    local(async {
        let first = listen("127.0.0.1:0").await.expect("a free port");
        let at = first.local_addr().expect("has one").to_string();
        let connecting = TcpStream::connect(&at);
        let (connected, (_stream, from)) = tokio::join!(connecting, accept(&first));
        let client = connected.expect("connects");
        assert_eq!(client.local_addr().expect("has one"), from);
        let why = listen(&at).await.expect_err("it is taken");
        assert_eq!(why.kind(), ErrorKind::AddrInUse);
        assert!(why.to_string().contains(&at), "{why}");
    });
}

/// Tells a client whether the server is full, and stays until the client has gone.
async fn welcome(mut stream: TcpStream, is_full: bool) {
    let told = stream.write_u8(u8::from(is_full)).await;
    told.expect("the client reads");
    let _gone = stream.read_u8().await;
}

#[test]
fn clients_beyond_the_limit_are_refused_until_one_has_gone() {
    local(async {
        let listener = listen("127.0.0.1:0").await.expect("a free port");
        let at = listener.local_addr().expect("has one");
        let (stop, stopped) = oneshot::channel::<()>();
        let serving = spawn_local(serve_clients(listener, 1, welcome, pending(), stopped));
        let connect = async || {
            let mut client = TcpStream::connect(at).await.expect("connects");
            let is_full = client.read_u8().await.expect("is told") == 1;
            (client, is_full)
        };
        let (mut first, is_full) = connect().await;
        assert!(!is_full);
        let (_refused, is_full) = connect().await;
        assert!(is_full);
        // The server has closed its side when this client reads the end.
        first.shutdown().await.expect("closes");
        first.read_u8().await.expect_err("nothing more comes");
        let (_second, is_full) = connect().await;
        assert!(!is_full, "a refused connection takes no place");
        stop.send(()).expect("the server runs");
        let open = serving.await.expect("no panic").expect("it was stopped");
        assert_eq!(open.len(), 1, "the second client is still served");
    });
}

#[test]
fn a_server_that_has_failed_serves_no_clients() {
    local(async {
        let listener = listen("127.0.0.1:0").await.expect("a free port");
        let failed = ready(ShellError::TooSlow);
        let served = serve_clients(listener, 1, welcome, failed, ready(())).await;
        assert_eq!(served.err(), Some(ShellError::TooSlow));
    });
}

#[cfg(unix)]
#[test]
fn a_signal_asks_to_stop() {
    local(async {
        for signal in ["-TERM", "-INT"] {
            let stop = node::shell::asked_to_stop().expect("signals can be had");
            let me = std::process::id().to_string();
            let sent = std::process::Command::new("kill")
                .args([signal, &me])
                .status();
            assert!(sent.expect("there is `kill`").success());
            stop.await;
        }
    });
}
