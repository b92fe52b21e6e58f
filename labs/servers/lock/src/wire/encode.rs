//! Encodes frames as RESP2 or RESP3. In the helpers, `kind` is the byte that marks a value's type.

use super::{Frame, Protocol};

impl Frame {
    /// Appends this value to `out`. Types that RESP2 doesn't have are converted the way Redis does
    /// it. For example, a map becomes a flat array, and a boolean becomes an integer.
    pub fn encode(&self, protocol: Protocol, out: &mut Vec<u8>) {
        let resp3 = protocol == Protocol::Resp3;
        match self {
            Frame::Simple(text) => put_line(b'+', text, out),
            Frame::Error(text) => put_line(b'-', text, out),
            Frame::Integer(n) => put_number(b':', *n, out),
            Frame::Bulk(bytes) => put_bulk(b'$', bytes, out),
            Frame::Null if resp3 => out.extend(b"_\r\n"),
            Frame::Null => out.extend(b"$-1\r\n"),
            Frame::Array(items) => put_items(b'*', items, protocol, out),
            Frame::Set(items) => put_items(if resp3 { b'~' } else { b'*' }, items, protocol, out),
            Frame::Push(items) => put_items(if resp3 { b'>' } else { b'*' }, items, protocol, out),
            Frame::Map(pairs) => {
                let len = pairs.len() as i64;
                if resp3 {
                    put_number(b'%', len, out);
                } else {
                    put_number(b'*', 2 * len, out);
                }
                for (key, value) in pairs {
                    key.encode(protocol, out);
                    value.encode(protocol, out);
                }
            }
            Frame::Boolean(flag) if resp3 => put_line(b'#', if *flag { b"t" } else { b"f" }, out),
            Frame::Boolean(flag) => put_number(b':', i64::from(*flag), out),
            Frame::Double(text) if resp3 => put_line(b',', text, out),
            Frame::BigNumber(text) if resp3 => put_line(b'(', text, out),
            Frame::Double(text) | Frame::BigNumber(text) => put_bulk(b'$', text, out),
            Frame::Verbatim(text) if resp3 => put_bulk(b'=', text, out),
            // RESP2 doesn't have the format prefix, such as `txt:`.
            Frame::Verbatim(text) => put_bulk(b'$', text.get(4..).unwrap_or(text), out),
        }
    }
}

/// Appends a one-line value. Line breaks become spaces, because an error may quote a client's
/// input.
fn put_line(kind: u8, text: &[u8], out: &mut Vec<u8>) {
    out.push(kind);
    let sanitize = |byte: &u8| {
        if matches!(byte, b'\r' | b'\n') {
            b' '
        } else {
            *byte
        }
    };
    out.extend(text.iter().map(sanitize));
    out.extend(b"\r\n");
}

/// Appends an integer or a length, without allocating a string for it.
fn put_number(kind: u8, n: i64, out: &mut Vec<u8>) {
    let mut digits = [0; 20];
    let mut start = digits.len();
    let mut rest = n.unsigned_abs();
    loop {
        start -= 1;
        digits[start] = b'0' + (rest % 10) as u8;
        rest /= 10;
        if rest == 0 {
            break;
        }
    }

    out.push(kind);
    if n < 0 {
        out.push(b'-');
    }
    out.extend_from_slice(&digits[start..]);
    out.extend_from_slice(b"\r\n");
}

/// Appends a length-prefixed string whose type byte is `kind`.
pub fn put_bulk(kind: u8, bytes: &[u8], out: &mut Vec<u8>) {
    put_number(kind, bytes.len() as i64, out);
    out.extend_from_slice(bytes);
    out.extend_from_slice(b"\r\n");
}

fn put_items(kind: u8, items: &[Frame], protocol: Protocol, out: &mut Vec<u8>) {
    put_number(kind, items.len() as i64, out);
    for item in items {
        item.encode(protocol, out);
    }
}
