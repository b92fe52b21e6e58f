//! Checks that a message would reach a real server intact, for
//! [`Scenario::over_the_wire`](crate::Scenario::over_the_wire).

use crate::check::Violation;
use crate::report::truncate;
use node::encoding::{Error, decode, encode_into};
use node::{Addr, Data, MAX_MESSAGE_BYTES};
use std::fmt::Debug;

/// Longer messages are truncated in a report.
const MAX_SHOWN_BYTES: usize = 300;

/// Encodes `msg` into `bytes`, and returns what the receiver would decode. Fails if the encoding is
/// too long, or doesn't decode to exactly `msg`.
pub(crate) fn round_trip<M: Data>(
    sender: Addr,
    msg: &M,
    bytes: &mut Vec<u8>,
) -> Result<M, Violation> {
    bytes.clear();
    let decoded = encode_into(msg, bytes).and_then(|()| decode::<M>(bytes));

    let problem = match decoded {
        Ok(_) if bytes.len() > MAX_MESSAGE_BYTES => format!(
            "which is {} bytes long. A real server rejects more than {MAX_MESSAGE_BYTES}, so send \
             it in parts",
            bytes.len()
        ),
        Ok(received) if received == *msg => return Ok(received),
        Ok(received) => format!("but its bytes decode to {}", describe(&received)),
        Err(Error::Remainder(leftover)) => {
            format!("but decoding it leaves {leftover} bytes over, which a real server rejects")
        }
        Err(err) => format!(
            "which postcard can't encode and decode again: {err}. Look for `untagged`, `tag`, \
             `flatten` or `skip_serializing_if`"
        ),
    };

    let message = format!("{sender} sends {}, {problem}", describe(msg));
    Err(Violation::new("the kit: messages survive the wire", message).at([sender]))
}

fn describe(msg: &dyn Debug) -> String {
    truncate(format!("{msg:?}"), MAX_SHOWN_BYTES)
}
