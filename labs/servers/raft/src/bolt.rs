//! Reads and writes the file format of bbolt, etcd's storage engine, which we need for backups.
//!
//! A file holds named *buckets* of sorted keys, and each bucket is a B+ tree of pages. A page
//! starts with its ID (`u64`), its kind (`u16`), its number of elements (`u16`), and the number of
//! overflow pages that follow it (`u32`). All numbers are little-endian. Pages 0 and 1 are meta
//! pages, which point to the tree that lists the buckets. We put the list of free pages on page 2.
//!
//! The ports of bbolt on crates.io are complete databases on memory-mapped files. We only need to
//! write or read a whole file in memory, which [`Writer`] and [`Reader`] do.

mod read;
mod write;

pub use read::{Broken, Reader};
pub use write::Writer;

/// The page size of the files that we write.
const PAGE_LEN: usize = 4096;
/// The size of a page's header.
const HEADER_LEN: usize = 16;
/// The size of an element, which describes one key. A page has all its elements first, and then
/// their keys and values.
const ELEMENT_LEN: usize = 16;

/// An inner page, which has the first key and the ID of each child page.
const BRANCH: u16 = 0x01;
/// A page of keys with their values.
const LEAF: u16 = 0x02;
/// One of the first two pages.
const META: u16 = 0x04;
/// The page that lists free pages.
const FREELIST: u16 = 0x10;

/// Set in a leaf's element if its value is a bucket.
const BUCKET_FLAG: u32 = 0x01;

const MAGIC: u32 = 0xED0C_DAED;
const VERSION: u32 = 2;
/// The size of a meta page's content, up to its checksum.
const META_LEN: usize = 56;

/// Computes a meta page's checksum, which is 64-bit FNV-1a.
fn checksum(bytes: &[u8]) -> u64 {
    let step = |hash: u64, byte: &u8| (hash ^ u64::from(*byte)).wrapping_mul(0x0100_0000_01b3);
    bytes.iter().fold(0xcbf2_9ce4_8422_2325, step)
}
