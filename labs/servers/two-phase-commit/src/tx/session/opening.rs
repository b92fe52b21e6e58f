//! How a session begins: the client's settings, a connection to each participant, and what the client is told of them.

use super::{Client, End, Link, Names, Session, Shared, is_format_setting};
use crate::tx::participant::Participant;
use crate::wire::{Opening, Reply, Report, Startup};
use std::rc::Rc;
use tokio::task::spawn_local;

/// The version of the protocol, 3.0, as a server names it.
const PROTOCOL_VERSION: u32 = 3 << 16;

/// How long a statement waits for a lock, if neither the client nor the database has a `lock_timeout`. It ends deadlocks
/// across databases: each database sees only its own locks.
const LOCK_TIMEOUT: &str = "1min";

/// Names and values.
type Settings = Vec<(String, String)>;

impl Session {
    /// Opens the client's session. `None` if the client wanted something else, or was refused.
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

        session.client.say(&Reply::Authentication(0));
        session.report_settings();
        let process = session.key.process;
        let secret = session.key.secret;
        session
            .client
            .say(&Reply::BackendKeyData { process, secret });
        session.send_ready().await.ok().map(|()| session)
    }
}

/// A connection to each participant, and whether one of them has a stricter default than READ COMMITTED.
///
/// A participant that cannot be reached is missed only by the statements that need it.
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
        if let Ok(Probe {
            link, overrides, ..
        }) = &mut probed
        {
            // The client is told the formats of the first database, so the others must use them too.
            let first = formats.get_or_insert_with(|| link.settings.clone()).clone();
            for (name, value) in first {
                if is_format_setting(&name) && link.settings.get(&name) != Some(&value) {
                    overrides.push((name, value));
                }
            }
        }
        has_snapshot |= probed.as_ref().is_ok_and(|probed| probed.has_snapshot);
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
    match links.first() {
        Some(Err(err)) if links.iter().all(Result::is_err) => Err(err.clone().into()),
        _ => Ok((links, has_snapshot)),
    }
}

/// A first connection to a database, which shows the database's own settings.
struct Probe {
    link: Link,
    /// The settings that the session must add.
    overrides: Settings,
    has_snapshot: bool,
}

async fn probe(participant: Rc<Participant>, settings: Settings) -> Result<Probe, Report> {
    let mut link = Link::open(participant, &settings).await?;

    // It can also be inside of another parameter: `options=-c lock_timeout=0`.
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

/// Connects again if settings must be added: `reset` and `discard all` keep only those that a connection began with.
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

/// The client's settings, without those that say which user and which database: the participants have their own.
fn negotiate(client: &mut Client, startup: &Startup) -> Result<Settings, End> {
    let is_on = |value: &str| !matches!(value, "false" | "off" | "no" | "0");
    if startup.get("replication").is_some_and(is_on) {
        let message = "the coordinator has no log to replicate: connect to a participant";
        return Err(Report::fatal("0A000", message).into());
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
