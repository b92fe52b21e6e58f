//! The records inside a batch, with each codec.

use crate::client::{Client, with_server};
use crate::requests::*;
use dist_message_log::{Batch, HEADER};
use kafka_protocol::ResponseError;
use kafka_protocol::messages::{ApiKey, FetchResponse};
use ruzstd::encoding::{CompressionLevel, compress_to_vec};
use std::io::Write;

/// Ten records with the times `first`, `first + 10`, and so on.
fn ten(first: i64) -> Batch {
    Batch::of(&(0..10).map(|n| record("lamp", first + 10 * n)).collect::<Vec<_>>())
}

/// The bytes in each form that clients send, with the number of its codec.
fn packed(plain: &[u8]) -> [(u8, Vec<u8>); 6] {
    let mut gzip = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::fast());
    gzip.write_all(plain).unwrap();
    let mut lz4 = lz4_flex::frame::FrameEncoder::new(Vec::new());
    lz4.write_all(plain).unwrap();
    let snappy = |plain| snap::raw::Encoder::new().compress_vec(plain).unwrap();
    let mut java = b"\x82SNAPPY\0\0\0\0\x01\0\0\0\x01".to_vec();
    for block in plain.chunks(50).map(snappy) {
        java.extend([&(block.len() as u32).to_be_bytes()[..], &block].concat());
    }
    let zstd = plain.chunks(50).flat_map(|frame| compress_to_vec(frame, CompressionLevel::Fastest));
    let (gzip, lz4) = (gzip.finish().unwrap(), lz4.finish().unwrap());
    [(0, plain.to_vec()), (1, gzip), (2, snappy(plain)), (2, java), (3, lz4), (4, zstd.collect())]
}

/// A batch with the right length and the right checksum, whatever its records are.
fn assembled(header: &[u8], codec: u8, records: &[u8]) -> Vec<u8> {
    let mut bytes = [&header[..HEADER], records].concat();
    let len = bytes.len() as u32 - 12;
    bytes[8..12].copy_from_slice(&len.to_be_bytes());
    bytes[22] = codec;
    let checksum = crc32c::crc32c(&bytes[21..]);
    bytes[17..21].copy_from_slice(&checksum.to_be_bytes());
    bytes
}

#[test]
fn a_batch_passes_through_and_its_records_are_found_by_time() {
    with_server(None, async |server| {
        let mut client = Client::new(&server);
        assert_eq!(create(&mut client, 1, &[]).await, 0);
        let forms = packed(&ten(0).bytes()[HEADER..]);
        for ((codec, records), offset) in forms.into_iter().zip((0..).step_by(10)) {
            let batch = assembled(ten(10 * offset).bytes(), codec, &records);
            assert_eq!(produced(&mut client, 0, &batch).await, (0, offset), "codec {codec}");
            let answer: FetchResponse = client.call(ApiKey::Fetch, 10, &fetch(0, offset, 0)).await;
            assert_eq!(batches(&answer)[0].bytes()[16..], batch[16..], "codec {codec}");
            assert_eq!(
                offset_of(&mut client, 0, 10 * offset + 65).await,
                offset + 7,
                "codec {codec}"
            );
        }
    });
}

#[test]
fn a_wrong_largest_timestamp_is_corrected() {
    with_server(None, async |server| {
        let mut client = Client::new(&server);
        assert_eq!(create(&mut client, 1, &[]).await, 0);
        for (largest, offset) in [(-1, 0), (i64::MAX, 10)] {
            let right = ten(10 * offset);
            let mut header = right.bytes().to_vec();
            header[35..43].copy_from_slice(&largest.to_be_bytes());
            let batch = assembled(&header, 0, &right.bytes()[HEADER..]);
            assert_eq!(produced(&mut client, 0, &batch).await, (0, offset));
            assert_eq!(offset_of(&mut client, 0, 10 * offset + 65).await, offset + 7);
            let answer: FetchResponse = client.call(ApiKey::Fetch, 10, &fetch(0, offset, 0)).await;
            assert_eq!(batches(&answer)[0].bytes()[16..], right.bytes()[16..]);
        }
    });
}

#[test]
fn records_that_no_consumer_could_read_are_refused() {
    with_server(None, async |server| {
        let mut client = Client::new(&server);
        assert_eq!(create(&mut client, 1, &[]).await, 0);
        let (batch, single) = (ten(0), one("lamp"));
        let (right, single) = (&batch.bytes()[HEADER..], &single.bytes()[HEADER..]);
        let wrong = [
            ("cut short", right[..right.len() - 3].to_vec()),
            ("too few", single.to_vec()),
            ("too many", [right, single].concat()),
            ("all with one offset", single.repeat(10)),
        ];
        let invalid = (ResponseError::InvalidRecord.code(), -1);
        for (what, plain) in wrong {
            for (codec, records) in packed(&plain) {
                let answer =
                    produced(&mut client, 0, &assembled(batch.bytes(), codec, &records)).await;
                assert_eq!(answer, invalid, "{what}, codec {codec}");
            }
        }
        for codec in 1..=7 {
            let answer = produced(&mut client, 0, &assembled(batch.bytes(), codec, right)).await;
            let unknown = (ResponseError::UnsupportedCompressionType.code(), -1);
            assert_eq!(answer, if codec <= 4 { invalid } else { unknown }, "not codec {codec}");
        }
        let future = produced(&mut client, 0, ten(i64::MAX / 2).bytes()).await;
        assert_eq!(future, (ResponseError::InvalidTimestamp.code(), -1));
        assert_eq!(offset_of(&mut client, 0, -1).await, 0);
    });
}

#[test]
fn a_batch_that_is_too_large_gets_an_answer() {
    with_server(None, async |server| {
        let mut client = Client::new(&server);
        assert_eq!(create(&mut client, 1, &[]).await, 0);
        let large = (ResponseError::MessageTooLarge.code(), -1);
        assert_eq!(produced(&mut client, 0, &vec![2; 17_000_000]).await, large);
        // This block of snappy says that it has 256 MiB.
        let packed = assembled(one("lamp").bytes(), 2, &[0x80, 0x80, 0x80, 0x80, 1, 0]);
        assert_eq!(produced(&mut client, 0, &packed).await, large);
    });
}
