//! The file of bbolt, the database that etcd keeps its keys in: buckets of sorted keys, each a B+ tree of pages.
//! [`Writer`] makes a whole file at once, [`Reader`] reads one. Provided.
//!
//! **Format.** A page begins with its id (u64), its kind (u16), a count (u16) and how many pages more it takes
//! (u32). A leaf has keys and values, a branch has the first key of each page below it. Pages 0 and 1 say where the
//! tree of the buckets begins; page 2 lists the pages that are free. All numbers are little-endian.
//!
//! **Trade-offs.** The registry's ports of bbolt are whole databases over memory-mapped files. A snapshot is written
//! in one go and read in one go, from memory.

mod read;
mod write;

pub use read::{Broken, Reader};
pub use write::Writer;

/// Bytes of a page that this server writes.
const PAGE_LEN: usize = 4096;
/// Bytes before a page's content.
const HEADER_LEN: usize = 16;
/// Bytes of what a page tells of one key: where key and value are, and what they are.
const ELEMENT_LEN: usize = 16;

/// A page of keys with the pages below.
const BRANCH: u16 = 0x01;
/// A page of keys with their values.
const LEAF: u16 = 0x02;
/// One of the first two pages.
const META: u16 = 0x04;
/// The page that lists free pages.
const FREELIST: u16 = 0x10;

/// Marks a value in a leaf that is itself a bucket.
const BUCKET_FLAG: u32 = 0x01;

const MAGIC: u32 = 0xED0C_DAED;
const VERSION: u32 = 2;
/// Bytes of a meta page's content before its checksum.
const META_LEN: usize = 56;

/// FNV-1a, 64 bits: the checksum of a meta page.
fn checksum(bytes: &[u8]) -> u64 {
    let step = |hash: u64, byte: &u8| (hash ^ u64::from(*byte)).wrapping_mul(0x0100_0000_01b3);
    bytes.iter().fold(0xcbf2_9ce4_8422_2325, step)
}
