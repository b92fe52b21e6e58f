//! Forwards the participants' responses to the client. [`relay`] streams the response of a single
//! participant, and [`Merge`] makes several responses look like one. Both mostly go by a message's
//! type byte, without decoding it.

use super::{Client, End, Link};
use crate::tx::route::Place;
use crate::wire::backend::{
    self, COMMAND_COMPLETE, COPY_IN_RESPONSE, DATA_ROW, ERROR_RESPONSE, NOTICE_RESPONSE,
    PARAMETER_STATUS, READY_FOR_QUERY,
};
use crate::wire::frontend::{COPY_DATA, FLUSH, SYNC};
use crate::wire::{Format, Message, Reply, Report, Request};

/// Forwards `remaining` responses from a participant, or everything before `ReadyForQuery` if
/// that's `None`. Returns false if there was an error.
pub(super) async fn relay(
    link: &mut Link,
    client: &mut Client,
    mut remaining: Option<usize>,
) -> Result<bool, End> {
    let mut succeeded = true;
    let mut is_copying = false;
    while remaining != Some(0) {
        let message = tokio::select! {
            biased;
            message = link.next() => message?,
            rows = client.next(), if is_copying => {
                is_copying = copy_in(link, &rows?).await?;
                continue;
            }
        };

        match message.kind() {
            READY_FOR_QUERY => break,
            // The session reports settings, once for all participants.
            PARAMETER_STATUS => continue,
            COPY_IN_RESPONSE => is_copying = true,
            ERROR_RESPONSE => {
                succeeded = false;
                is_copying = false;
                // The database now ignores everything until a `Sync`, so the other responses won't
                // come.
                if remaining.take().is_some() {
                    link.send(&Request::Sync);
                    // If the error was fatal, the client must still get it.
                    let _ = link.flush().await;
                }
            }
            kind if backend::ends_response(kind) => remaining = remaining.map(|count| count - 1),
            _ => {}
        }

        client.forward(&message);
        match message.kind() {
            COPY_IN_RESPONSE | NOTICE_RESPONSE => client.flush().await?,
            _ => client.make_room().await?,
        }
    }
    Ok(succeeded)
}

/// Forwards a client's message during `copy … from stdin`. Returns false if it ends the copy.
async fn copy_in(link: &mut Link, message: &Message) -> Result<bool, End> {
    // `Flush` and `Sync` have no meaning here.
    if matches!(message.kind(), FLUSH | SYNC) {
        return Ok(true);
    }

    link.forward(message.as_bytes());
    if message.kind() != COPY_DATA {
        link.send(&Request::Flush);
    }
    link.flush().await?;
    Ok(message.kind() == COPY_DATA)
}

/// Combines the responses of several participants. The client gets the first one's response, or the
/// first error. For [`Place::Servers`], it gets everyone's rows.
#[derive(Default)]
pub(super) struct Merge {
    /// The end of the first response, from `CommandComplete` on. It's held back until
    /// [`Merge::finish`].
    trailer: Vec<Message>,
    combines_rows: bool,
    rows: usize,
    /// For `count(*)`: the running total, and the format that it's in.
    sum: Option<(i64, Format)>,
    responses: usize,
    has_failed: bool,
}

impl Merge {
    /// Starts merging the responses from `place`. `format` is the format of their first column.
    pub fn new(place: &Place, format: Format) -> Merge {
        Merge {
            combines_rows: matches!(place, Place::Servers { .. }),
            sum: (*place == Place::Servers { counts: true }).then_some((0, format)),
            ..Merge::default()
        }
    }

    /// Reads the next participant's response, up to `ReadyForQuery`.
    pub async fn add(&mut self, link: &mut Link, client: &mut Client) -> Result<(), End> {
        self.responses += 1;
        loop {
            let message = link.next().await?;
            match message.kind() {
                READY_FOR_QUERY => return Ok(()),
                kind if self.has_failed || kind == PARAMETER_STATUS => {}
                ERROR_RESPONSE => {
                    self.has_failed = true;
                    client.forward(&message);
                }
                DATA_ROW if self.combines_rows => self.add_row(&message, client),
                _ if self.responses > 1 => {}
                COMMAND_COMPLETE => self.trailer.push(message),
                _ if !self.trailer.is_empty() => self.trailer.push(message),
                _ => client.forward(&message),
            }
            client.make_room().await?;
        }
    }

    /// Records that a participant rejected our `begin`, and therefore has no other response.
    pub fn fail(&mut self, err: Report, client: &mut Client) {
        if !self.has_failed {
            self.has_failed = true;
            client.say(&Reply::ErrorResponse(err));
        }
    }

    fn add_row(&mut self, message: &Message, client: &mut Client) {
        self.rows += 1;
        let Some((sum, format)) = &mut self.sum else {
            return client.forward(message);
        };
        if let Ok(Some(Reply::DataRow(values))) = Reply::read(message) {
            let value = values.first().copied().flatten().unwrap_or_default();
            *sum += match format {
                Format::Text => {
                    std::str::from_utf8(value).map_or(0, |text| text.parse().unwrap_or(0))
                }
                Format::Binary => value.try_into().map_or(0, i64::from_be_bytes),
            };
        }
    }

    /// Sends the end of the merged response. Returns false if there was an error.
    pub fn finish(self, client: &mut Client) -> bool {
        if self.has_failed {
            return false;
        }

        if let Some((sum, format)) = self.sum.filter(|_| self.rows > 0) {
            let value = match format {
                Format::Text => sum.to_string().into_bytes(),
                Format::Binary => sum.to_be_bytes().to_vec(),
            };
            client.say(&Reply::DataRow(vec![Some(&value)]));
        }

        for message in &self.trailer {
            if message.kind() == COMMAND_COMPLETE && self.rows > 0 && self.sum.is_none() {
                client.say(&Reply::CommandComplete(&format!("SELECT {}", self.rows)));
            } else {
                client.forward(message);
            }
        }
        true
    }
}
