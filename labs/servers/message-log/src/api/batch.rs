//! Validates the record batches that producers send.
//!
//! We decompress and parse every record before we store a batch, because a consumer can't get past
//! a malformed one. See [`Batch`] for the layout of the header.

use super::produce::NO_TRANSACTIONS;
use bytes::Buf;
use dist_message_log::{Batch, Found, HEADER, Sequence, next_batch};
use kafka_protocol::ResponseError::{self, CorruptMessage, InvalidRecord, MessageTooLarge};
use ruzstd::decoding::StreamingDecoder;
use std::borrow::Cow;
use std::io::Read;
use std::ops::Range;
use std::time::{Duration, UNIX_EPOCH};

const MAX_BATCH_BYTES: usize = 16 << 20;
const MAX_DECOMPRESSED_BYTES: usize = 64 << 20;
/// How far in the future a record's timestamp may be (Kafka's `message.timestamp.after.max.ms`). A
/// later one would hold up retention.
const MAX_TIMESTAMP_AHEAD: Duration = Duration::from_hours(1);

// The positions of the header's fields.
const MAGIC: usize = 16;
const CHECKSUM: Range<usize> = 17..21;
const ATTRIBUTES: usize = 22;
const BASE_TIMESTAMP: Range<usize> = 27..35;
const MAX_TIMESTAMP: Range<usize> = 35..43;

// The bits of the attributes.
const CODEC_MASK: u8 = 0b111;
const LOG_APPEND_TIME: u8 = 0b1000;
const TRANSACTIONAL: u8 = 0b11_0000;

// The compression codecs.
const UNCOMPRESSED: u8 = 0;
const GZIP: u8 = 1;
const SNAPPY: u8 = 2;
const LZ4: u8 = 3;
const ZSTD: u8 = 4;

/// Checks that `bytes` is exactly one valid batch, and returns it. The header may be corrected, but
/// the records stay as they were sent, whether or not they're compressed.
pub fn validate(bytes: Option<&[u8]>) -> Result<Batch, ResponseError> {
    let bytes = bytes.ok_or(InvalidRecord)?;
    if bytes.len() > MAX_BATCH_BYTES {
        return Err(MessageTooLarge);
    }
    // Versions 0 and 1 are the message formats from before 2017.
    if bytes.get(MAGIC).is_some_and(|magic| *magic < 2) {
        return Err(ResponseError::UnsupportedForMessageFormat);
    }

    let Found::Whole(batch) = next_batch(bytes) else {
        return Err(CorruptMessage);
    };
    if bytes[ATTRIBUTES] & TRANSACTIONAL != 0 {
        return Err(NO_TRANSACTIONS);
    }
    let has_negative_stamp = batch.stamp().is_some_and(|stamp| {
        stamp.id.0.cast_signed() < 0
            || stamp.epoch.0.cast_signed() < 0
            || stamp.sequence > Sequence::MAX
    });
    if has_negative_stamp || batch.bytes().len() != bytes.len() {
        return Err(InvalidRecord);
    }

    let max_timestamp = timestamps(&batch)?.into_iter().max().ok_or(InvalidRecord)?;
    let limit = UNIX_EPOCH.elapsed().unwrap_or_default() + MAX_TIMESTAMP_AHEAD;
    if u128::try_from(max_timestamp).is_ok_and(|max_timestamp| max_timestamp > limit.as_millis()) {
        return Err(ResponseError::InvalidTimestamp);
    }
    if max_timestamp == batch.max_timestamp() && bytes[ATTRIBUTES] & LOG_APPEND_TIME == 0 {
        return Ok(batch);
    }

    // Retention and lookups by time rely on the header, so we correct it, as Kafka does.
    let mut bytes = bytes.to_vec();
    bytes[ATTRIBUTES] &= !LOG_APPEND_TIME;
    bytes[MAX_TIMESTAMP].copy_from_slice(&max_timestamp.to_be_bytes());
    let checksum = crc32c::crc32c(&bytes[CHECKSUM.end..]);
    bytes[CHECKSUM].copy_from_slice(&checksum.to_be_bytes());
    Ok(Batch::from_whole(&bytes))
}

/// Returns each record's timestamp. Fails unless the batch has exactly as many well-formed records
/// as its header claims.
pub fn timestamps(batch: &Batch) -> Result<Vec<i64>, ResponseError> {
    let (header, records) = batch.bytes().split_at(HEADER);
    let base_timestamp =
        i64::from_be_bytes(header[BASE_TIMESTAMP].try_into().expect("eight bytes"));
    let decompressed = decompress(header[ATTRIBUTES] & CODEC_MASK, records)?;

    let mut rest = &decompressed[..];
    let times: Option<Vec<i64>> = (0..i64::from(batch.record_count()))
        .map(|index| base_timestamp.checked_add(read_record(&mut rest, index)?))
        .collect();
    times.filter(|_| rest.is_empty()).ok_or(InvalidRecord)
}

/// Consumes the batch's record number `index`, and returns its timestamp delta, or `None` if it's
/// malformed. We don't use `Batch::records`, because it copies the contents.
fn read_record(rest: &mut &[u8], index: i64) -> Option<i64> {
    let body = &mut read_field(rest)??;
    let _attributes = body.split_off_first()?;
    let timestamp_delta = read_varint(body)?;
    let offset_delta = read_varint(body)?;
    let _key = read_field(body)?;
    let _value = read_field(body)?;
    for _header in 0..u32::try_from(read_varint(body)?).ok()? {
        let _name = read_field(body)??;
        let _value = read_field(body)?;
    }
    (offset_delta == index && body.is_empty()).then_some(timestamp_delta)
}

/// Consumes a length-prefixed field. Returns `None` if it's malformed, and `Some(None)` if it's
/// null.
fn read_field<'b>(rest: &mut &'b [u8]) -> Option<Option<&'b [u8]>> {
    match read_varint(rest)? {
        -1 => Some(None),
        len => rest.split_off(..usize::try_from(len).ok()?).map(Some),
    }
}

/// Consumes a zigzag-encoded variable-length integer.
fn read_varint(rest: &mut &[u8]) -> Option<i64> {
    let mut number = 0u64;
    for shift in (0..64).step_by(7) {
        let byte = *rest.split_off_first()?;
        number |= u64::from(byte & 0x7f) << shift;
        if byte < 0x80 {
            return Some((number >> 1).cast_signed() ^ -(number & 1).cast_signed());
        }
    }
    None
}

fn decompress(codec: u8, mut compressed: &[u8]) -> Result<Cow<'_, [u8]>, ResponseError> {
    let mut decompressed = Vec::new();
    // A stream can have several frames.
    while !compressed.is_empty() {
        let frame: Box<dyn Read> = match codec {
            UNCOMPRESSED => return Ok(compressed.into()),
            GZIP => Box::new(flate2::bufread::GzDecoder::new(&mut compressed)),
            SNAPPY => return decompress_snappy(compressed).map(Cow::Owned),
            LZ4 => Box::new(lz4_flex::frame::FrameDecoder::new(&mut compressed)),
            ZSTD => Box::new(StreamingDecoder::new(&mut compressed).map_err(|_| InvalidRecord)?),
            _ => return Err(ResponseError::UnsupportedCompressionType),
        };

        // Allow one byte too many, to tell a batch at the limit from one that's over it.
        let limit = (MAX_DECOMPRESSED_BYTES + 1 - decompressed.len()) as u64;
        let read = Read::take(frame, limit).read_to_end(&mut decompressed);
        if read.map_err(|_| InvalidRecord)? as u64 == limit {
            return Err(MessageTooLarge);
        }
    }
    Ok(decompressed.into())
}

/// Decompresses Snappy data, which is either one raw block or in Java's framing: a 16-byte header
/// followed by length-prefixed blocks.
fn decompress_snappy(compressed: &[u8]) -> Result<Vec<u8>, ResponseError> {
    let is_framed = compressed.starts_with(b"\x82SNAPPY\0");
    let mut rest = compressed
        .get(if is_framed { 16.. } else { 0.. })
        .ok_or(InvalidRecord)?;

    let mut decompressed = Vec::new();
    while !rest.is_empty() {
        let len = if is_framed {
            rest.try_get_u32().map_err(|_| InvalidRecord)? as usize
        } else {
            rest.len()
        };
        let block = rest.split_off(..len).ok_or(InvalidRecord)?;
        if snap::raw::decompress_len(block)
            .is_ok_and(|len| len > MAX_DECOMPRESSED_BYTES - decompressed.len())
        {
            return Err(MessageTooLarge);
        }
        let block = snap::raw::Decoder::new().decompress_vec(block);
        decompressed.append(&mut block.map_err(|_| InvalidRecord)?);
    }
    Ok(decompressed)
}
