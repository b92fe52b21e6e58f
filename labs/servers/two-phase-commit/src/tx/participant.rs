//! The `--participant` option, which says which database holds a schema and how to log in to it.

use std::env;

const DEFAULT_PORT: u16 = 5432;

/// A database that holds one of the schemas that clients see.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Participant {
    /// Statements that name this schema are routed here.
    pub schema: String,
    /// The database server, as `HOST:PORT`.
    pub server: String,
    /// The user that the coordinator connects as, even on behalf of its clients.
    pub user: String,
    /// That user's password.
    pub password: Option<String>,
    /// The name of the database on that server.
    pub database: String,
}

impl Participant {
    /// Parses `SCHEMA=postgres://USER@HOST:PORT/DATABASE`. The password comes from the environment:
    /// `PGPASSWORD_BANK_A` for the schema `bank_a`, or else `PGPASSWORD`.
    ///
    /// The port defaults to 5432, the user to `postgres`, and the database to the user's name.
    ///
    /// # Errors
    ///
    /// Returns a message that's meant to follow the option's name. It never quotes the URL, which
    /// may contain a password.
    pub fn parse(text: &str) -> Result<Participant, String> {
        let usage = "needs SCHEMA=postgres://USER@HOST:PORT/DATABASE";
        // A `:` before the first `=` means that this is a bare URL, without a schema.
        let is_schema = |(schema, _): &(&str, &str)| !schema.contains(':');
        let (schema, url) = text.split_once('=').filter(is_schema).ok_or(usage)?;
        let is_name_byte =
            |byte: u8| byte.is_ascii_lowercase() || byte.is_ascii_digit() || byte == b'_';
        if schema.is_empty() || !schema.bytes().all(is_name_byte) {
            return Err(format!(
                "needs a schema of lowercase letters, digits and _, not {schema:?}"
            ));
        }

        let rest = url
            .strip_prefix("postgres://")
            .or(url.strip_prefix("postgresql://"))
            .ok_or(usage)?;
        let has_password = |(credentials, _): (&str, &str)| credentials.contains(':');
        if rest.rsplit_once('@').is_some_and(has_password) {
            return Err(
                "has a password, which any user of this machine can read on a command line: \
                        put it in the environment variable PGPASSWORD"
                    .into(),
            );
        }

        let (rest, options) = rest.split_once('?').unwrap_or((rest, ""));
        check_options(options)?;

        let (authority, database) = rest.split_once('/').unwrap_or((rest, ""));
        let (user, server) = authority.rsplit_once('@').unwrap_or(("", authority));
        if server.is_empty() {
            return Err(usage.into());
        }

        let user = decode_or(user, "postgres")?;
        Ok(Participant {
            schema: schema.into(),
            server: with_port(server),
            database: decode_or(database, &user)?,
            user,
            password: password_for(schema)?,
        })
    }
}

fn password_for(schema: &str) -> Result<Option<String>, String> {
    let own = format!("PGPASSWORD_{}", schema.to_ascii_uppercase());
    let password = env::var_os(own).or_else(|| env::var_os("PGPASSWORD"));
    password
        .map(|password| password.into_string())
        .transpose()
        .map_err(|_| "needs a password that's valid UTF-8".into())
}

/// Checks the part of a URL after the `?`.
fn check_options(options: &str) -> Result<(), String> {
    let is_supported = |option: &str| matches!(option, "" | "sslmode=disable" | "sslmode=prefer");
    if options.split('&').all(is_supported) {
        return Ok(());
    }
    Err(
        "only accepts the options sslmode=disable and sslmode=prefer: it connects without TLS"
            .into(),
    )
}

/// Appends the default port to `server`, unless it has one.
fn with_port(server: &str) -> String {
    match server.rsplit_once(':') {
        Some((_, port)) if port.parse::<u16>().is_ok() => server.into(),
        _ => format!("{server}:{DEFAULT_PORT}"),
    }
}

/// Decodes a part of a URL, or returns `default` if it's empty.
fn decode_or(text: &str, default: &str) -> Result<String, String> {
    if text.is_empty() {
        Ok(default.into())
    } else {
        percent_decode(text)
    }
}

/// Decodes URL escapes, such as `%40` for `@`.
fn percent_decode(text: &str) -> Result<String, String> {
    let invalid = || "has an invalid %-sequence: write %25 for % itself".to_string();
    let mut parts = text.split('%');
    let mut bytes = parts.next().unwrap_or_default().as_bytes().to_vec();
    for part in parts {
        let (hex, rest) = part.split_at_checked(2).ok_or_else(invalid)?;
        bytes.push(u8::from_str_radix(hex, 16).map_err(|_| invalid())?);
        bytes.extend(rest.as_bytes());
    }
    String::from_utf8(bytes).map_err(|_| invalid())
}
