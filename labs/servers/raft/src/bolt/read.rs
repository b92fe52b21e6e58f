//! Reads a bbolt file from memory. The file could come from anywhere, so every offset is checked
//! before it's used.

use super::{
    BRANCH, BUCKET_FLAG, ELEMENT_LEN, HEADER_LEN, LEAF, MAGIC, META_LEN, VERSION, checksum,
};
use std::fmt;

/// The error for a file that isn't a valid bbolt database.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Broken(&'static str);

impl fmt::Display for Broken {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.0)
    }
}

impl std::error::Error for Broken {}

const BAD_PAGE: Broken = Broken("a page of it is missing or damaged");

// The offsets of fields in a page's header, in a branch's element, and in a meta page's content.
const PAGE_KIND_OFFSET: usize = 8;
const PAGE_COUNT_OFFSET: usize = 10;
const BRANCH_CHILD_OFFSET: usize = 8;
const META_ROOT_OFFSET: usize = 16;
const META_TRANSACTION_OFFSET: usize = 48;

/// A key and its value.
pub type Pair<'b> = (&'b [u8], &'b [u8]);

/// A bbolt file that's open for reading.
pub struct Reader<'b> {
    bytes: &'b [u8],
    page_len: usize,
    /// The ID of the root page of the tree that lists the buckets.
    root: u64,
}

/// An entry of a leaf page.
struct Row<'b> {
    key: &'b [u8],
    value: &'b [u8],
    is_bucket: bool,
}

impl<'b> Reader<'b> {
    /// Opens a file, using the newer of its intact meta pages.
    pub fn open(bytes: &'b [u8]) -> Result<Self, Broken> {
        // The second meta page's offset is the page size, which we don't know yet, so try each
        // power of two from 512 bytes to 64 KiB.
        let offsets = std::iter::once(0).chain((9..=16).map(|power| 1 << power));
        let metas = offsets.filter_map(|offset| Meta::read(bytes, offset));
        match metas.max_by_key(|meta| meta.transaction) {
            Some(Meta { page_len, root, .. }) => Ok(Reader {
                bytes,
                page_len,
                root,
            }),
            None => Err(Broken("it isn't a bbolt database")),
        }
    }

    /// Returns a bucket's keys and values, in order. A missing bucket is empty.
    pub fn bucket(&self, name: &str) -> Result<Vec<Pair<'b>>, Broken> {
        let buckets = self.rows(self.page(self.root)?)?;
        let bucket = buckets
            .iter()
            .find(|row| row.is_bucket && row.key == name.as_bytes());
        let Some(bucket) = bucket else {
            return Ok(Vec::new());
        };

        // A small bucket has root 0, and stores its only page inline, after the bucket's header.
        let root_page = match read_u64(bucket.value, 0)? {
            0 => bucket.value.get(HEADER_LEN..).ok_or(BAD_PAGE)?,
            root => self.page(root)?,
        };
        let rows = self.rows(root_page)?;
        Ok(rows.iter().map(|row| (row.key, row.value)).collect())
    }

    /// Returns the file from the start of page `id` on, since a page can overflow into the next
    /// ones.
    fn page(&self, id: u64) -> Result<&'b [u8], Broken> {
        let start = usize::try_from(id)
            .ok()
            .and_then(|id| id.checked_mul(self.page_len));
        let page = start
            .and_then(|start| self.bytes.get(start..))
            .ok_or(BAD_PAGE)?;
        if read_u64(page, 0)? == id {
            Ok(page)
        } else {
            Err(BAD_PAGE)
        }
    }

    /// Returns all the rows of a tree, in order.
    fn rows(&self, root_page: &'b [u8]) -> Result<Vec<Row<'b>>, Broken> {
        let mut rows = Vec::new();
        let mut pages = vec![root_page];
        // A tree can't have more pages than the file does, unless it has a cycle.
        let mut pages_left = self.bytes.len() / self.page_len;
        while let Some(page) = pages.pop() {
            pages_left = pages_left.checked_sub(1).ok_or(BAD_PAGE)?;

            let kind = u16::from_le_bytes(read_array(page, PAGE_KIND_OFFSET)?);
            let count = usize::from(u16::from_le_bytes(read_array(page, PAGE_COUNT_OFFSET)?));
            let elements = (0..count).map(|n| HEADER_LEN + n * ELEMENT_LEN);
            match kind {
                LEAF => {
                    for offset in elements {
                        rows.push(leaf_row(page, offset)?);
                    }
                }
                BRANCH => {
                    // `pages` is a stack, so the first child has to go on last.
                    for offset in elements.rev() {
                        pages.push(self.page(read_u64(page, offset + BRANCH_CHILD_OFFSET)?)?);
                    }
                }
                _ => return Err(BAD_PAGE),
            }
        }
        Ok(rows)
    }
}

/// Reads the leaf element at `offset`. Its four `u32`s are the flags, the distance from the element
/// to its key, the key's length and the value's length.
fn leaf_row(page: &[u8], offset: usize) -> Result<Row<'_>, Broken> {
    let word = |n: usize| read_array(page, offset + 4 * n).map(u32::from_le_bytes);
    let key = offset.checked_add(word(1)? as usize).ok_or(BAD_PAGE)?;
    let value = key.checked_add(word(2)? as usize).ok_or(BAD_PAGE)?;
    let end = value.checked_add(word(3)? as usize).ok_or(BAD_PAGE)?;
    Ok(Row {
        key: page.get(key..value).ok_or(BAD_PAGE)?,
        value: page.get(value..end).ok_or(BAD_PAGE)?,
        is_bucket: word(0)? & BUCKET_FLAG != 0,
    })
}

fn read_array<const N: usize>(bytes: &[u8], offset: usize) -> Result<[u8; N], Broken> {
    bytes
        .get(offset..)
        .and_then(|rest| rest.first_chunk())
        .copied()
        .ok_or(BAD_PAGE)
}

fn read_u64(bytes: &[u8], offset: usize) -> Result<u64, Broken> {
    read_array(bytes, offset).map(u64::from_le_bytes)
}

struct Meta {
    page_len: usize,
    root: u64,
    /// The ID of the transaction that wrote this page. A higher one is newer.
    transaction: u64,
}

impl Meta {
    /// Returns the meta page at `offset`, if there's an intact one.
    fn read(bytes: &[u8], offset: usize) -> Option<Meta> {
        let content = bytes.get(offset.checked_add(HEADER_LEN)?..)?;
        let word = |n: usize| read_array(content, 4 * n).map(u32::from_le_bytes).ok();
        let u64_at = |offset: usize| read_u64(content, offset).ok();

        let page_len = word(2)? as usize;
        let is_bbolt = word(0)? == MAGIC && word(1)? == VERSION && page_len.is_power_of_two();
        let is_intact = u64_at(META_LEN)? == checksum(&content[..META_LEN]);
        let is_plausible = page_len >= 512 && (offset == 0 || offset == page_len);
        (is_bbolt && is_intact && is_plausible).then_some(Meta {
            page_len,
            root: u64_at(META_ROOT_OFFSET)?,
            transaction: u64_at(META_TRANSACTION_OFFSET)?,
        })
    }
}
