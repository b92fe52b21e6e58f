//! Logs in to a database that asks for a password. We support cleartext, MD5 and SCRAM-SHA-256
//! without channel binding.

use super::Link;
use crate::wire::{Message, Reply, Report, backend, frontend, sqlstate};
use bytes::BufMut;
use postgres_protocol::authentication::md5_hash;
use postgres_protocol::authentication::sasl::{ChannelBinding, SCRAM_SHA_256, ScramSha256};

// The codes at the start of an `Authentication` message, from PostgreSQL's manual.
const CLEARTEXT: u32 = 3;
const SASL: u32 = 10;
const SASL_CONTINUE: u32 = 11;
const SASL_FINAL: u32 = 12;

impl Link {
    /// Responds to an `Authentication` message whose code is `kind`.
    pub(super) async fn authenticate(
        &mut self,
        kind: u32,
        message: &Message,
    ) -> Result<(), Report> {
        let data = message.body().get(4..).unwrap_or_default();
        let Some(password) = self.participant.password.clone() else {
            return Err(self.login_error("it asks for a password, but PGPASSWORD isn't set"));
        };

        self.has_used_password = true;
        match kind {
            CLEARTEXT => self.send_password(&password).await,
            backend::MD5_PASSWORD => {
                let salt = data.first_chunk().copied().unwrap_or_default();
                let user = self.participant.user.as_bytes();
                let hash = md5_hash(user, password.as_bytes(), salt);
                self.send_password(&hash).await
            }
            SASL if offers_scram(data) => self.scram(&password).await,
            _ => Err(self.login_error("it asks for a kind of password that is not supported")),
        }
    }

    /// Runs the SCRAM exchange, until we've verified the server's final message.
    async fn scram(&mut self, password: &str) -> Result<(), Report> {
        let mut scram = ScramSha256::new(password.as_bytes(), ChannelBinding::unsupported());

        // The initial response has the mechanism's name, followed by its length-prefixed data.
        let mut initial = SCRAM_SHA_256.as_bytes().to_vec();
        initial.push(0);
        initial.put_u32(scram.message().len() as u32);
        initial.extend(scram.message());
        self.send_response(&initial).await?;

        loop {
            let message = self.next().await?;
            if let Ok(Some(Reply::ErrorResponse(report))) = Reply::read(&message) {
                return Err(report);
            }

            let (kind, data) = message.body().split_at_checked(4).unwrap_or_default();
            let kind = kind.try_into().map_or(0, u32::from_be_bytes);
            let step = match (message.kind(), kind) {
                (backend::AUTHENTICATION, SASL_CONTINUE) => scram.update(data),
                (backend::AUTHENTICATION, SASL_FINAL) => scram.finish(data),
                _ => return Err(self.login_error("its answer to the password makes no sense")),
            };
            step.map_err(|err| self.login_error(&err.to_string()))?;
            if kind == SASL_FINAL {
                return Ok(());
            }

            self.send_response(scram.message()).await?;
        }
    }

    async fn send_password(&mut self, password: &str) -> Result<(), Report> {
        self.send_response(format!("{password}\0").as_bytes()).await
    }

    /// Sends a password or a SASL response, which share a message type.
    async fn send_response(&mut self, body: &[u8]) -> Result<(), Report> {
        self.out.put_u8(frontend::PASSWORD);
        // The length counts itself.
        self.out.put_u32((size_of::<u32>() + body.len()) as u32);
        self.out.put_slice(body);
        self.flush().await
    }

    fn login_error(&self, reason: &str) -> Report {
        let schema = &self.participant.schema;
        let message = format!("the database of {schema} does not let the coordinator in: {reason}");
        Report::fatal(sqlstate::INVALID_AUTHORIZATION, message)
    }
}

/// Returns true if a list of null-terminated SASL mechanisms includes SCRAM-SHA-256.
fn offers_scram(mechanisms: &[u8]) -> bool {
    mechanisms
        .split(|byte| *byte == 0)
        .any(|name| name == SCRAM_SHA_256.as_bytes())
}
