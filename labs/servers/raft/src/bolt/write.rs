//! Builds a bbolt file in memory. Each tree is written bottom-up: first its leaves, and then one
//! level of branches at a time, until a level fits on a single page.

use super::{
    BRANCH, BUCKET_FLAG, ELEMENT_LEN, FREELIST, HEADER_LEN, LEAF, MAGIC, META, META_LEN, PAGE_LEN,
    VERSION,
};

const META_PAGES: [u64; 2] = [0, 1];
const FREELIST_PAGE: u64 = 2;

/// A builder for a bbolt file.
pub struct Writer {
    /// The pages so far. The first three are placeholders until [`Self::finish`].
    bytes: Vec<u8>,
    /// Each bucket's name and root page.
    buckets: Vec<(Vec<u8>, u64)>,
}

impl Default for Writer {
    fn default() -> Self {
        Writer::new()
    }
}

impl Writer {
    /// Starts a file without any buckets.
    pub fn new() -> Self {
        Writer {
            bytes: vec![0; 3 * PAGE_LEN],
            buckets: Vec::new(),
        }
    }

    /// Adds a bucket. `rows` must be sorted by key, without duplicates.
    pub fn bucket<K, V>(&mut self, name: &str, rows: impl IntoIterator<Item = (K, V)>)
    where
        K: Into<Vec<u8>>,
        V: Into<Vec<u8>>,
    {
        let items = rows.into_iter().map(|(key, value)| Item {
            key: key.into(),
            value: value.into(),
            flags_or_child: 0,
        });
        let root = self.write_tree(items);
        self.buckets.push((name.into(), root));
    }

    /// Writes the list of buckets and the meta pages, and returns the file.
    pub fn finish(mut self) -> Vec<u8> {
        let mut buckets = std::mem::take(&mut self.buckets);
        buckets.sort();
        let items = buckets.into_iter().map(|(key, root)| Item {
            key,
            // A bucket's header: its root page, and a counter that etcd doesn't use.
            value: [root.to_le_bytes(), [0; 8]].concat(),
            flags_or_child: BUCKET_FLAG.into(),
        });
        let root = self.write_tree(items);

        let page_count = (self.bytes.len() / PAGE_LEN) as u64;
        for id in META_PAGES {
            let content = meta_content(root, page_count, id);
            self.write_page(id, META, 0, &content);
        }
        self.write_page(FREELIST_PAGE, FREELIST, 0, &[]);
        self.bytes
    }

    /// Writes a tree, and returns the ID of its root page.
    fn write_tree(&mut self, rows: impl Iterator<Item = Item>) -> u64 {
        let mut level = self.write_level(LEAF, rows);
        while level.len() > 1 {
            level = self.write_level(BRANCH, level.into_iter());
        }
        level.pop().map_or(0, |root| root.flags_or_child)
    }

    /// Packs `items` into pages, and returns an item for each page to go in the level above. Even
    /// an empty level gets one page.
    fn write_level(&mut self, kind: u16, items: impl Iterator<Item = Item>) -> Vec<Item> {
        let mut parents = Vec::new();
        let mut page: Vec<Item> = Vec::new();
        let mut len = HEADER_LEN;
        for item in items {
            if len + item.len() > PAGE_LEN && !page.is_empty() {
                parents.push(self.append_page(kind, &std::mem::take(&mut page)));
                len = HEADER_LEN;
            }
            len += item.len();
            page.push(item);
        }

        if !page.is_empty() || parents.is_empty() {
            parents.push(self.append_page(kind, &page));
        }
        parents
    }

    /// Appends a page with `items`, and returns the item that points to it.
    fn append_page(&mut self, kind: u16, items: &[Item]) -> Item {
        let mut elements = Vec::with_capacity(items.len() * ELEMENT_LEN);
        let mut data = Vec::new();
        for (index, item) in items.iter().enumerate() {
            // The offset is relative to the element itself.
            let key_offset = ((items.len() - index) * ELEMENT_LEN + data.len()) as u32;
            let key_len = item.key.len() as u32;
            if kind == LEAF {
                for number in [
                    item.flags_or_child as u32,
                    key_offset,
                    key_len,
                    item.value.len() as u32,
                ] {
                    elements.extend(number.to_le_bytes());
                }
            } else {
                elements.extend(key_offset.to_le_bytes());
                elements.extend(key_len.to_le_bytes());
                elements.extend(item.flags_or_child.to_le_bytes());
            }
            data.extend_from_slice(&item.key);
            data.extend_from_slice(&item.value);
        }
        elements.append(&mut data);

        let id = (self.bytes.len() / PAGE_LEN) as u64;
        let end = self.bytes.len() + HEADER_LEN + elements.len();
        self.bytes.resize(end.next_multiple_of(PAGE_LEN), 0);
        self.write_page(id, kind, items.len() as u16, &elements);
        Item {
            key: items.first().map_or_default(|first| first.key.clone()),
            value: Vec::new(),
            flags_or_child: id,
        }
    }

    /// Fills in page `id`, which has to be allocated already.
    fn write_page(&mut self, id: u64, kind: u16, count: u16, content: &[u8]) {
        let start = id as usize * PAGE_LEN;
        let overflow = (HEADER_LEN + content.len()).div_ceil(PAGE_LEN) as u32 - 1;
        let header = [
            &id.to_le_bytes()[..],
            &kind.to_le_bytes(),
            &count.to_le_bytes(),
            &overflow.to_le_bytes(),
        ];
        let page = [&header.concat(), content].concat();
        self.bytes[start..start + page.len()].copy_from_slice(&page);
    }
}

/// An entry of a leaf or a branch.
struct Item {
    key: Vec<u8>,
    value: Vec<u8>,
    /// The flags in a leaf, or the child's page ID in a branch.
    flags_or_child: u64,
}

impl Item {
    fn len(&self) -> usize {
        ELEMENT_LEN + self.key.len() + self.value.len()
    }
}

fn meta_content(root: u64, page_count: u64, transaction: u64) -> Vec<u8> {
    let mut meta = Vec::with_capacity(META_LEN + 8);
    let flags = 0;
    for number in [MAGIC, VERSION, PAGE_LEN as u32, flags] {
        meta.extend(number.to_le_bytes());
    }
    let root_counter = 0;
    for number in [root, root_counter, FREELIST_PAGE, page_count, transaction] {
        meta.extend(number.to_le_bytes());
    }
    meta.extend(super::checksum(&meta).to_le_bytes());
    meta
}
