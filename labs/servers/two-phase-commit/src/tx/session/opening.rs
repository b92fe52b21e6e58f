//! Starts a session: reads the client's startup message and connects to every participant.
//!
//! We can't know a database's defaults until we're connected, so the first connection is a probe.
//! If the defaults suit us, we keep it. Otherwise we reconnect with overrides.

use super::{Client, End, Link, Names, Session, Shared, is_format_setting};
use crate::tx::identity::random;
use crate::tx::participant::Participant;
use crate::wire::{Opening, Reply, Report, Startup, backend, frontend, sqlstate};
use postgres_protocol::authentication::md5_hash;
use std::collections::BTreeMap;
use std::rc::Rc;
use std::time::Duration;
use tokio::task::spawn_local;
use tokio::time::timeout;

/// Version 3.0, with the major version in the high 16 bits.
const PROTOCOL_VERSION: u32 = 3 << 16;

/// The `lock_timeout` that we use if neither the client nor the database sets one. It breaks
/// deadlocks that span databases, which none of them can detect.
const LOCK_TIMEOUT: &str = "1min";

/// How long a client may take to send its password.
const PASSWORD_TIMEOUT: Duration = Duration::from_secs(60);

/// Startup parameters, as names and values.
type Settings = Vec<(String, String)>;

impl Session {
    /// Does the handshake with a new client. Returns `None` if that fails, or if the client only
    /// wanted to cancel a statement.
    pub(super) async fn open(shared: Rc<Shared>, mut client: Client) -> Option<Session> {
        let (links, may_have_snapshot) = match connect(&shared, &mut client).await {
            Ok(connected) => connected,
            Err(end) => {
                client.close(end).await;
                return None;
            }
        };

        let mut session = Session {
            key: shared.key(&links),
            names: Names {
                reachable: links.iter().position(Result::is_ok)?,
                ..Names::default()
            },
            shared,
            client,
            links,
            transaction: Default::default(),
            series: Default::default(),
            reported_settings: Default::default(),
            may_have_snapshot,
        };

        session
            .client
            .say(&Reply::Authentication(backend::LOGGED_IN));
        session.report_settings();
        let process = session.key.process;
        let secret = session.key.secret;
        session
            .client
            .say(&Reply::BackendKeyData { process, secret });
        session.send_ready().await.ok().map(|()| session)
    }
}

/// Connects to all participants in parallel. Returns the result for each, and whether any of them
/// defaults to an isolation level other than READ COMMITTED.
///
/// It's enough to reach one participant. The others' errors only surface when a statement needs
/// them.
async fn connect(
    shared: &Shared,
    client: &mut Client,
) -> Result<(Vec<Result<Link, Report>>, bool), End> {
    let startup = match client.opening().await? {
        Opening::Startup(startup) => startup,
        Opening::Cancel { process, secret } => {
            shared.cancel(process, secret).await;
            return Err(End::Gone);
        }
        Opening::Ssl | Opening::Gss => return Err(End::Gone),
    };
    let settings = negotiate(client, &startup)?;

    let probes: Vec<_> = shared
        .participants
        .iter()
        .map(|participant| spawn_local(probe(Rc::clone(participant), settings.clone())))
        .collect();

    let mut connecting = Vec::new();
    let mut formats = None;
    let mut has_snapshot = false;
    for (participant, probe) in shared.participants.iter().cloned().zip(probes) {
        let mut probed = probe.await.map_err(|_| End::Gone)?;
        if let Ok(probed) = &mut probed {
            // We report the first reachable database's formats, so the others have to match.
            probed.override_formats(formats.get_or_insert_with(|| probed.link.settings.clone()));
            has_snapshot |= probed.has_snapshot;
        }
        connecting.push(spawn_local(apply_overrides(
            participant,
            settings.clone(),
            probed,
        )));
    }

    let mut links = Vec::new();
    for link in connecting {
        links.push(link.await.map_err(|_| End::Gone)?);
    }
    // Otherwise anyone who can reach us could use a database that's protected by a password.
    if links.iter().flatten().any(|link| link.has_used_password) {
        check_password(shared, client, &startup).await?;
    }
    match links.first() {
        Some(Err(err)) if links.iter().all(Result::is_err) => Err(err.clone().into()),
        _ => Ok((links, has_snapshot)),
    }
}

/// Asks the client for a password, which has to be that of the first participant that has one.
async fn check_password(
    shared: &Shared,
    client: &mut Client,
    startup: &Startup,
) -> Result<(), End> {
    let salt = (random() as u32).to_be_bytes();
    client.say(&Reply::AskForMd5Password(salt));
    client.flush().await?;
    let response = timeout(PASSWORD_TIMEOUT, client.next())
        .await
        .map_err(|_| End::Gone)??;

    let user = startup.get("user").unwrap_or_default();
    let expected = shared
        .participants
        .iter()
        .find_map(|participant| participant.password.as_ref())
        .map(|password| md5_hash(user.as_bytes(), password.as_bytes(), salt) + "\0");
    if response.kind() == frontend::PASSWORD
        && expected.is_some_and(|hash| hash.as_bytes() == response.body())
    {
        return Ok(());
    }
    let message = "wrong password: the coordinator needs the one for its first database";
    Err(Report::fatal(sqlstate::INVALID_PASSWORD, message).into())
}

/// A first connection to a database, and what it told us about the database's defaults.
struct Probe {
    link: Link,
    overrides: Settings,
    has_snapshot: bool,
}

impl Probe {
    /// Adds an override for each format setting, such as `DateStyle`, that differs from `wanted`.
    fn override_formats(&mut self, wanted: &BTreeMap<String, String>) {
        for (name, value) in wanted {
            if is_format_setting(name) && self.link.settings.get(name) != Some(value) {
                self.overrides.push((name.clone(), value.clone()));
            }
        }
    }
}

async fn probe(participant: Rc<Participant>, settings: Settings) -> Result<Probe, Report> {
    let mut link = Link::open(participant, &settings).await?;

    // The setting may also be inside another parameter, as in `options=-c lock_timeout=0`.
    let sets_lock_timeout = |(name, value): &(String, String)| {
        name.eq_ignore_ascii_case("lock_timeout") || value.contains("lock_timeout")
    };
    let mut overrides = Vec::new();
    if !settings.iter().any(sets_lock_timeout) && link.show("lock_timeout").await? == "0" {
        overrides.push(("lock_timeout".into(), LOCK_TIMEOUT.into()));
    }

    let has_snapshot = link.show("transaction_isolation").await? != "read committed";
    Ok(Probe {
        link,
        overrides,
        has_snapshot,
    })
}

/// Reconnects if there are overrides. A `set` wouldn't do, because `reset` and `discard all` only
/// keep the settings that a connection started with.
async fn apply_overrides(
    participant: Rc<Participant>,
    settings: Settings,
    probe: Result<Probe, Report>,
) -> Result<Link, Report> {
    let Probe {
        link, overrides, ..
    } = probe?;
    if overrides.is_empty() {
        return Ok(link);
    }
    link.close().await;
    Link::open(participant, &[settings, overrides].concat()).await
}

/// Declines newer protocol versions and extensions, and returns the settings to forward. They don't
/// include the user or the database, because each participant has its own.
fn negotiate(client: &mut Client, startup: &Startup) -> Result<Settings, End> {
    let is_on = |value: &str| !matches!(value, "false" | "off" | "no" | "0");
    if startup.get("replication").is_some_and(is_on) {
        let message = "the coordinator has no log to replicate: connect to a participant";
        return Err(Report::fatal(sqlstate::FEATURE_NOT_SUPPORTED, message).into());
    }

    let (options, settings): (Vec<_>, Vec<_>) = startup
        .parameters
        .iter()
        .filter(|(name, _)| !matches!(name.as_str(), "user" | "database" | "replication"))
        .cloned()
        .partition(|(name, _)| name.starts_with("_pq_."));
    if startup.minor > 0 || !options.is_empty() {
        let options = options.iter().map(|(name, _)| name.as_str()).collect();
        client.say(&Reply::NegotiateProtocolVersion(PROTOCOL_VERSION, options));
    }
    Ok(settings)
}
