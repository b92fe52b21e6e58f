//! The addresses that users type.

use crate::outcome::{Checked, ensure, fail};
use crate::shop::options::Options;

fn parse(line: &str) -> Result<Options, String> {
    Options::parse(&line.split(' ').map(String::from).collect::<Vec<_>>())
}

pub fn options() -> Checked {
    let line = "--etcd http://a:1/,b:2 --redis redis://[::1]:3 --postgres postgresql://u@c/d";
    let given = parse(line).or_else(fail)?.choice.given;
    let given: Vec<_> = given.into_values().collect();
    let right = given == ["a:1,b:2", "postgres://u@c/d", "[::1]:3"];
    ensure(right, || format!("`{line}` is read as {given:?}"))?;
    for (option, value, cause) in [
        ("--etcd", " https://a:1", "doesn't support TLS"),
        ("--redis", " redis://:secret@a:1", "or a password"),
        ("--redis", " a:1,b:2", "one address"),
        ("--kafka", " a", "HOST:PORT"),
        ("--postgres", " a:5432", "a URL"),
        ("--postgres", " postgres://u:secret@c/d", "PGPASSWORD"),
        ("--postgres", " postgres://u@c/d?password=x", "PGPASSWORD"),
        ("--seconds", " 181", "1 to 180"),
        ("--consul", "", "needs a value"),
    ] {
        let why = parse(&format!("{option}{value}")).err().unwrap_or_default();
        ensure(why.starts_with(option) && why.contains(cause), || {
            format!("`{option}{value}` gets the message {why:?}")
        })?;
    }
    Ok("an address may be a URL, and a refusal names the option and the cause".into())
}
