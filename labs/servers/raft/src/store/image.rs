//! Encodes the whole store as an *image*, which is the data of a Raft snapshot.
//!
//! | bytes | contents |
//! |---|---|
//! | 8 | `raftkv1\n` |
//! | 8 | the length of the rest after this header, little-endian |
//! | 4 | the CRC-32 of the same bytes, little-endian |
//! | varies | a [`Body`], in postcard |
//! | varies | the alarms, in postcard, only if there are any |
//!
//! Earlier versions of this server used the same format for backups, padded with zeros.

use super::super::api::{LeaseId, Member, MemberId, Revision};
use super::Store;
use super::mvcc::{Mvcc, Version};
use super::sessions::Session;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use std::fmt;
use std::ops::Range;

const MAGIC: &[u8; 8] = b"raftkv1\n";
const LENGTH_FIELD: Range<usize> = 8..16;
const CRC_FIELD: Range<usize> = 16..20;
const HEADER_LEN: usize = CRC_FIELD.end;
/// Those old backups are padded to a multiple of this.
const PADDING_UNIT: usize = 512;

/// The error for an image that's corrupt or has another format.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct BrokenImage(&'static str);

impl fmt::Display for BrokenImage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "a snapshot is broken ({}): remove this member and add it again",
            self.0
        )
    }
}

impl std::error::Error for BrokenImage {}

#[derive(Serialize, Deserialize)]
struct Body<'b> {
    revision: Revision,
    compacted: Revision,
    cluster: u64,
    last_member: MemberId,
    members: Vec<Member>,
    /// Each lease's ID and TTL. Its keys are recovered from `versions`.
    leases: Vec<(LeaseId, i64)>,
    /// Each member's ID, followed by the `boot`, `floor` and `above` of its [`Session`].
    sessions: Vec<(MemberId, u64, u64, Vec<u64>)>,
    #[serde(borrow)]
    versions: Vec<VersionRow<'b>>,
}

/// One [`Version`] of a key. The rows are sorted by key, and then from oldest to newest.
#[derive(Serialize, Deserialize)]
struct VersionRow<'b> {
    /// `None` if it's the same as in the previous row.
    key: Option<&'b [u8]>,
    revision: Revision,
    sub: u32,
    create: Revision,
    version: i64,
    lease: LeaseId,
    value: Option<&'b [u8]>,
}

impl Store {
    /// Encodes the store as an image.
    pub fn to_image(&self) -> Vec<u8> {
        let mut previous_key: Option<&[u8]> = None;
        let mut versions = Vec::new();
        for (key, version) in self.mvcc.versions() {
            let mut row = version_row(key, version);
            if previous_key == Some(key) {
                row.key = None;
            }
            previous_key = Some(key);
            versions.push(row);
        }

        let sessions = self.sessions.members.iter().map(|(id, session)| {
            let above = session.above.iter().copied().collect();
            (*id, session.boot, session.floor, above)
        });
        let body = Body {
            revision: self.mvcc.revision,
            compacted: self.mvcc.compacted,
            cluster: self.cluster,
            last_member: self.last_member,
            members: self.members.values().cloned().collect(),
            leases: self
                .leases
                .iter()
                .map(|(id, lease)| (id, lease.ttl))
                .collect(),
            sessions: sessions.collect(),
            versions,
        };

        // postcard only fails on types that it doesn't support.
        let mut image = vec![0; HEADER_LEN];
        postcard::to_extend(&body, &mut image).expect("the store's body has a postcard encoding");
        if !self.alarms.is_empty() {
            postcard::to_extend(&self.alarms, &mut image).expect("alarms have a postcard encoding");
        }

        let len = (image.len() - HEADER_LEN) as u64;
        let crc = crc32fast::hash(&image[HEADER_LEN..]);
        image[..MAGIC.len()].copy_from_slice(MAGIC);
        image[LENGTH_FIELD].copy_from_slice(&len.to_le_bytes());
        image[CRC_FIELD].copy_from_slice(&crc.to_le_bytes());
        image
    }

    /// Decodes and validates the output of [`Store::to_image`], which may be padded with zeros.
    pub fn from_image(image: &[u8]) -> Result<Store, BrokenImage> {
        let broken = |reason| Err(BrokenImage(reason));
        let Some((header, rest)) = image.split_at_checked(HEADER_LEN) else {
            return broken("it is too short");
        };
        if !header.starts_with(MAGIC) {
            return broken("it has a different format");
        }
        let len = u64::from_le_bytes(header[LENGTH_FIELD].try_into().unwrap_or_default());
        let crc = u32::from_le_bytes(header[CRC_FIELD].try_into().unwrap_or_default());

        let body_len = usize::try_from(len).ok();
        let Some((body, padding)) = body_len.and_then(|len| rest.split_at_checked(len)) else {
            return broken("its end is missing");
        };
        if padding.len() >= PADDING_UNIT || padding.iter().any(|byte| *byte != 0) {
            return broken("it has trailing data");
        }
        if crc32fast::hash(body) != crc {
            return broken("its checksum is wrong");
        }

        let Ok((body, rest)) = postcard::take_from_bytes(body) else {
            return broken("it does not decode");
        };
        let alarms = match rest {
            [] => Ok((BTreeSet::new(), rest)),
            rest => postcard::take_from_bytes(rest),
        };
        let Ok((alarms, [])) = alarms else {
            return broken("its alarms do not decode");
        };

        let mut store = build_store(body)?;
        store.alarms = alarms;
        Ok(store)
    }

    /// Returns true if `bytes` starts with an image's magic number.
    pub fn is_image(bytes: &[u8]) -> bool {
        bytes.starts_with(MAGIC)
    }
}

fn version_row<'v>(key: &'v [u8], version: &'v Version) -> VersionRow<'v> {
    VersionRow {
        key: Some(key),
        revision: version.revision,
        sub: version.sub,
        create: version.create,
        version: version.version,
        lease: version.lease,
        value: version.value.as_deref(),
    }
}

fn build_store(body: Body<'_>) -> Result<Store, BrokenImage> {
    let mut store = Store::new();
    store.cluster = body.cluster;
    store.last_member = body.last_member;
    store.members = body
        .members
        .into_iter()
        .map(|member| (member.id, member))
        .collect();
    for (id, ttl) in body.leases {
        store.leases.restore(id, ttl);
    }
    for (id, boot, floor, above) in body.sessions {
        let above = above.into_iter().collect();
        let session = Session { boot, floor, above };
        store.sessions.members.insert(id, session);
    }

    store.mvcc.revision = body.revision;
    store.mvcc.compacted = body.compacted;
    store.mvcc = insert_versions(store.mvcc, &body.versions)?;

    let mut attached = Vec::new();
    for found in store.mvcc.range(&super::KeyRange::all(), body.revision) {
        if found.version.lease != 0 {
            attached.push((found.version.lease, found.key.clone()));
        }
    }
    for (lease, key) in attached {
        if !store.leases.contains(lease) {
            return Err(BrokenImage("a key has a lease that does not exist"));
        }
        store.leases.attach(lease, &key);
    }
    Ok(store)
}

/// Adds `rows` to `mvcc`, and checks that they're in order and that no two have the same position.
fn insert_versions(mut mvcc: Mvcc, rows: &[VersionRow<'_>]) -> Result<Mvcc, BrokenImage> {
    let mut key: &[u8] = &[];
    let mut previous = (0, 0);
    let mut positions = BTreeSet::new();
    for row in rows {
        let position = (row.revision, row.sub);
        match row.key {
            Some(new) if new > key => key = new,
            None if !key.is_empty() && position > previous => {}
            _ => return Err(BrokenImage("its keys are not in order")),
        }
        previous = position;
        if row.revision > mvcc.revision || !positions.insert(position) {
            return Err(BrokenImage("its revisions contradict each other"));
        }

        let version = Version {
            revision: row.revision,
            sub: row.sub,
            create: row.create,
            version: row.version,
            lease: row.lease,
            value: row.value.map(Into::into),
        };
        mvcc.insert(key, version);
    }
    Ok(mvcc)
}
