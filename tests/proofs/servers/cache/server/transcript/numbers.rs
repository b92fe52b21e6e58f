//! The notation of the recording.
//!
//! `{k*251}` means 251 times `k`, and `{2}` the second CAS number that the server has returned since its start, because two
//! servers have different numbers. Of a line of `stats`, only the name is kept.

use super::steps::unescape;

/// Sent after each request. Its answer shows that the request's answer is complete.
pub const SECOND: &[u8] = b"mg (end) k\r\n";
const LAST: &[u8] = b"EN k(end)\r\n";

/// Whether an answer is complete.
pub fn is_whole(answer: &[u8]) -> bool {
    answer.ends_with(LAST)
}

/// The CAS numbers that a server has returned, in order.
#[derive(Default, Debug)]
pub struct Numbers(Vec<u64>);

impl Numbers {
    /// The bytes that a line of the file describes.
    pub fn bytes(&self, mut text: &str) -> Vec<u8> {
        let mut bytes = Vec::new();
        while let Some(first) = text.chars().next() {
            let (part, length) = match first {
                '\\' => {
                    let (byte, length) = unescape(text);
                    (vec![byte], length)
                }
                '{' => {
                    let end = text.find('}').expect("a } behind each {");
                    (self.stands_for(&text[1..end]), end + 1)
                }
                _ => (text[..first.len_utf8()].into(), first.len_utf8()),
            };
            bytes.extend(part);
            text = &text[length..];
        }
        bytes
    }

    fn stands_for(&self, text: &str) -> Vec<u8> {
        match text.split_once('*') {
            Some((part, times)) => self
                .bytes(part)
                .repeat(times.parse().expect("a number of times")),
            None => {
                let place: usize = text.parse().expect("the place of a number");
                self.0[place - 1].to_string().into()
            }
        }
    }

    /// An answer in the notation of the file, on one line. An incomplete answer ended with its connection.
    pub fn tell(&mut self, answer: &[u8]) -> String {
        let (answer, closed) = match answer.strip_suffix(LAST) {
            Some(answer) => (answer, ""),
            None => (answer, "<closed>"),
        };
        let lines = answer.split_inclusive(|byte| *byte == b'\n');
        let told = lines.map(|line| self.tell_line(&line.escape_ascii().to_string()));
        told.collect::<String>() + closed
    }

    fn tell_line(&mut self, line: &str) -> String {
        let body = line.strip_suffix("\\r\\n").unwrap_or(line);
        let words: Vec<&str> = body.split(' ').collect();
        if words[0] == "STAT" {
            // The values depend on the server and on the day.
            return format!("STAT {}\\r\\n", words[1]);
        }
        let told = words.iter().enumerate().map(|(place, word)| {
            let before = match words[0] {
                "VALUE" if place == 4 => "",
                "HD" | "VA" | "EX" | "NS" | "NF" if place > 0 && word.starts_with('c') => "c",
                "ME" if word.starts_with("cas=") => "cas=",
                _ => return word.to_string(),
            };
            match word[before.len()..].parse() {
                Ok(0) | Err(_) => word.to_string(),
                Ok(number) => format!("{before}{{{}}}", self.place(number)),
            }
        });
        told.collect::<Vec<_>>().join(" ") + &line[body.len()..]
    }

    fn place(&mut self, number: u64) -> usize {
        let known = self.0.iter().position(|known| *known == number);
        known.unwrap_or_else(|| {
            self.0.push(number);
            self.0.len() - 1
        }) + 1
    }
}
