//! A backend for checks and measurements: it answers every request with its name, and does as little
//! as it can, so that what stands in front of it is measured.

use std::process::ExitCode;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};

/// `real backend PORT NAME BYTES`: serves until it is killed.
pub fn run(words: &[String]) -> ExitCode {
    let [port, name, bytes] = words else {
        return ExitCode::from(2);
    };
    let (Ok(port), Ok(bytes)) = (port.parse(), bytes.parse()) else {
        return ExitCode::from(2);
    };
    match crate::block_on::block_on(serve(port, name, bytes)) {
        Ok(()) => ExitCode::SUCCESS,
        Err(why) => {
            eprintln!("backend: {why}");
            ExitCode::FAILURE
        }
    }
}

async fn serve(port: u16, name: &str, bytes: usize) -> std::io::Result<()> {
    let listener = TcpListener::bind(("127.0.0.1", port)).await?;
    let body = format!("{name:<bytes$}");
    let length = body.len();
    let head = format!("HTTP/1.1 200 OK\r\nContent-Length: {length}\r\nX-Backend: {name}\r\n\r\n");
    let (whole, head): (&'static str, &'static str) = ((head.clone() + &body).leak(), head.leak());
    loop {
        let (stream, _) = listener.accept().await?;
        tokio::task::spawn_local(async move {
            let _gone = talk(stream, whole, head).await;
        });
    }
}

/// Answers each head that has come; requests with a body are not for this backend.
async fn talk(mut stream: TcpStream, whole: &str, head: &str) -> std::io::Result<()> {
    stream.set_nodelay(true)?;
    let mut bytes = Vec::with_capacity(4096);
    while stream.read_buf(&mut bytes).await? > 0 {
        let mut answers = Vec::new();
        while let Some(end) = bytes.windows(4).position(|window| window == b"\r\n\r\n") {
            let answer = if bytes.starts_with(b"HEAD ") {
                head
            } else {
                whole
            };
            answers.extend_from_slice(answer.as_bytes());
            bytes.drain(..end + 4);
        }
        stream.write_all(&answers).await?;
    }
    Ok(())
}
