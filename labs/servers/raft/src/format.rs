//! Works with Raft's files without knowing their format, which is up to whoever wrote that Raft.
//!
//! To get files, we send messages to a Raft whose disk is in memory ([`write()`]). To find out what
//! they hold, we boot another one on them ([`read`]).
//!
//! A learner may switch routes or change their format, and then start the server on an old
//! directory. Their Raft could mistake it for an empty one, or cut off the whole log as a torn
//! record. Every Raft that uses a directory therefore leaves a small [`Sample`] of its files there,
//! and [`check`] only lets a Raft in if it reads all the samples as their writers did.

use super::member::inner_raft::DIR;
use super::stage::Stage;
use dist_raft::{
    AppendEntries, Command, Config, Entry, Index, InstallSnapshot, Membership, Msg, Op, Payload,
    Raft, RequestVote, Ret, Term,
};
use node::driver::{self, Effect, Files, Input, Moment, Output};
use node::shell::ShellError;
use node::{Addr, Ctx, LocalTime, Node, OpId, WallTime, load, save};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::panic::catch_unwind;
use std::path::Path;
use std::sync::Arc;
use std::{fs, io};

/// The file with the set of samples.
pub const FILE: &str = "formats";

/// The contents of a Raft's files, by the names that it uses for them.
pub type RaftFiles = BTreeMap<String, Vec<u8>>;

/// What a Raft finds in its files when it boots.
#[derive(PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub struct Recovered {
    /// The current term.
    pub term: Term,
    /// The vote in that term.
    pub voted_for: Option<Addr>,
    /// The snapshot's last index, that entry's term, and the image.
    pub snapshot: Option<(Index, Term, Command)>,
    /// The entries after the snapshot.
    pub log: Vec<Entry>,
}

/// Returns the files of a new server `me`, after it has received `messages` from `sender`.
pub fn write(me: Addr, voters: &[Addr], sender: Addr, messages: Vec<Msg>) -> RaftFiles {
    let inputs = messages.into_iter().map(|msg| Input::Message(sender, msg));
    let mut disk = Files::default();
    run(me, voters, &mut disk, inputs);

    let files = disk.0.into_iter();
    files
        .map(|(name, bytes)| (name, Arc::unwrap_or_clone(bytes)))
        .collect()
}

/// Boots the server `me` on a copy of `files`. Raft may panic if it can't read them.
pub fn read(me: Addr, voters: &[Addr], files: &RaftFiles) -> Recovered {
    let copies = files
        .iter()
        .map(|(name, bytes)| (name.clone(), Arc::new(bytes.clone())));
    let watch = Input::Op(OpId::inner(0), Op::Watch);
    let (raft, output) = run(me, voters, &mut Files(copies.collect()), [watch]);

    let snapshot = output.effects.into_iter().find_map(|effect| match effect {
        Effect::Ret {
            ret: Ret::Install { index, term, image },
            ..
        } => Some((index, term, image)),
        _ => None,
    });
    let view = raft.view(LocalTime::from_micros(0));
    Recovered {
        term: view.current_term,
        voted_for: view.voted_for,
        snapshot,
        log: view.log,
    }
}

fn run(
    me: Addr,
    voters: &[Addr],
    disk: &mut Files,
    inputs: impl IntoIterator<Item = Input<Msg, dist_raft::Timer, Op>>,
) -> (Raft, Output<Raft>) {
    // Stage 6 would make a server that has just heard from a leader refuse to vote.
    let config = Config::of_stage(Stage::Snapshots as u32, voters.iter().copied());
    let at = Moment {
        me,
        now: LocalTime::from_micros(0),
        wall: WallTime::from_unix_micros(0),
    };

    let mut output = Output::default();
    let mut raft = driver::boot(at, &config, disk, &mut output);
    for input in inputs {
        driver::step(&mut raft, at, &config, disk, input, &mut output);
    }
    (raft, output)
}

/// Returns the message that sends all of `image` as the snapshot at entry 1 of term 1.
pub fn first_snapshot(voters: &[Addr], image: Vec<u8>) -> Msg {
    Msg::InstallSnapshot(InstallSnapshot {
        term: Term(1),
        last_included_index: Index(1),
        last_included_term: Term(1),
        membership: Membership::of(voters.iter().copied()),
        offset: 0,
        data: image,
        done: true,
        round: 1,
    })
}

/// The files of a follower with a vote, two entries and, from stage 5 on, a snapshot.
#[derive(PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub struct Sample {
    /// The stage of the server that wrote them.
    pub stage: Stage,
    /// The files.
    pub files: RaftFiles,
    /// What the Raft that wrote them reads back.
    pub recovered: Recovered,
}

impl Sample {
    const FOLLOWER: Addr = Addr(1);
    const LEADER: Addr = Addr(2);
    const VOTERS: &[Addr] = &[Self::FOLLOWER, Self::LEADER];

    /// Makes a sample of this server's Raft.
    pub fn new(stage: Stage) -> Sample {
        let mut messages = Vec::new();
        let mut previous = (Index(0), Term(0));
        if stage >= Stage::Snapshots {
            messages.push(first_snapshot(Self::VOTERS, b"image".into()));
            previous = (Index(1), Term(1));
        }

        let term = Term(2);
        let payloads = [Payload::Empty, Payload::Command("command".into())];
        let (prev_log_index, prev_log_term) = previous;
        messages.push(Msg::AppendEntries(AppendEntries {
            term,
            prev_log_index,
            prev_log_term,
            entries: payloads.map(|payload| Entry { term, payload }).into(),
            leader_commit: prev_log_index,
            round: 1,
        }));
        messages.push(Msg::RequestVote(RequestVote {
            term: term.next(),
            last_log_index: prev_log_index + 2,
            last_log_term: term,
            transfer: false,
        }));

        let files = write(Self::FOLLOWER, Self::VOTERS, Self::LEADER, messages);
        let recovered = read(Self::FOLLOWER, Self::VOTERS, &files);
        Sample {
            stage,
            files,
            recovered,
        }
    }

    /// Adds this sample to [`FILE`]. Call it before Raft writes to the directory.
    pub fn save<N: Node>(self, cx: &mut Ctx<'_, N>) {
        let mut samples: BTreeSet<Sample> = load(&cx.disk(), FILE).unwrap_or_default();
        if samples.insert(self) {
            save(&mut cx.disk(), FILE, &samples);
            cx.disk().sync(FILE);
        }
    }

    fn is_readable(&self) -> bool {
        catch_unwind(|| read(Self::FOLLOWER, Self::VOTERS, &self.files))
            .is_ok_and(|recovered| recovered == self.recovered)
    }
}

/// Fails if the directory `data` may have files that a server of this `stage` can't use.
pub fn check(data: &Path, stage: Stage) -> Result<(), ShellError> {
    let path = data.join(FILE);
    let open_error = |reason: String| ShellError::Open(path.clone(), reason);
    let (is_readable, needed_stage) = match fs::read(&path) {
        Ok(bytes) => {
            let (samples, _) = node::encoding::decode_prefix::<Vec<Sample>>(&bytes)
                .map_err(|err| open_error(format!("the file is damaged ({err})")))?;
            let latest = samples.iter().map(|sample| sample.stage).max();
            (samples.iter().all(Sample::is_readable), latest)
        }
        Err(err) if err.kind() != io::ErrorKind::NotFound => {
            return Err(open_error(err.to_string()));
        }
        // Releases up to 0.7 left no samples, and only had the finished guided Raft.
        Err(_) if data.join(DIR).exists() => {
            let is_guided = !std::any::type_name::<Raft>().contains("::whole::");
            (is_guided, Some(Stage::Membership))
        }
        Err(_) => (true, None),
    };

    // With a snapshot or a change of members that it can't handle, a member would get stuck.
    if let Some(Err(reason)) = needed_stage.map(|needed| stage.require(needed)) {
        let reason = format!("a server of a later stage has used it, so {reason}");
        return Err(ShellError::Open(data.into(), reason));
    }
    if is_readable {
        return Ok(());
    }
    let reason = "a Raft with another disk format wrote it, such as that of the other route. Its \
                  files were left untouched. Start a server that's built with that Raft, or give \
                  every member a new directory";
    Err(ShellError::Open(data.into(), reason.into()))
}
