//! The top level of the grammar, which chooses a statement by its first word. The statements about
//! rows are parsed in `rows.rs`, and all the others here.

use super::parser::Parser;
use super::{Modes, Statement, Table};
use crate::sql::{COMMANDS, Token, is_in};
use crate::wire::Report;

impl Parser<'_> {
    /// Parses one statement, without the semicolon after it.
    pub fn statement(&mut self) -> Result<Statement, Report> {
        let Token::Word(first) = self.peek().clone() else {
            return Err(self.syntax_error());
        };
        match first.as_str() {
            "select" => {
                self.advance();
                Ok(Statement::Select(self.select()?))
            }
            "insert" | "update" | "delete" | "truncate" => Ok(Statement::Change(self.change()?)),
            "begin" | "start" | "commit" | "end" | "rollback" | "abort" | "prepare" => {
                self.transaction()
            }
            "set" | "reset" | "show" => self.setting(),
            "deallocate" => {
                self.advance();
                self.eat_words("prepare");
                if self.eat_words("all") {
                    return Ok(Statement::Deallocate(None));
                }
                Ok(Statement::Deallocate(Some(self.name()?)))
            }
            "discard" => {
                self.expect_words("discard all")?;
                Ok(Statement::Discard)
            }
            "create" => self.create(),
            other if is_in(other, COMMANDS) => {
                let hint = "It knows SELECT, INSERT, UPDATE, DELETE and TRUNCATE on its table \
                            accounts, and transactions.";
                Err(self.unsupported(&first.to_uppercase()).hint(hint))
            }
            _ => Err(self.syntax_error()),
        }
    }

    /// Parses a statement that starts, prepares or ends a transaction.
    fn transaction(&mut self) -> Result<Statement, Report> {
        if self.eat_words("start transaction") {
            return Ok(Statement::Start(self.modes()?));
        }
        if self.eat_words("begin") {
            self.skip_noise_word();
            return Ok(Statement::Begin(self.modes()?));
        }
        if self.eat_words("commit prepared") {
            return Ok(Statement::CommitPrepared(self.string_literal()?));
        }
        if self.eat_words("rollback prepared") {
            return Ok(Statement::RollbackPrepared(self.string_literal()?));
        }
        if self.eat_words("prepare transaction") {
            return Ok(Statement::PrepareTransaction(self.string_literal()?));
        }
        if self.eat_words("prepare") {
            return Err(self
                .unsupported("PREPARE of statements in SQL")
                .hint("A client library prepares them by the protocol."));
        }

        let is_commit = self.eat_words("commit") || self.eat_words("end");
        if !is_commit && !self.eat_words("rollback") {
            self.expect_words("abort")?;
        }
        self.skip_noise_word();
        if self.eat_words("to") {
            return Err(self.unsupported("savepoints"));
        }
        if self.eat_words("and chain") {
            return Err(self.unsupported("AND CHAIN"));
        }
        self.eat_words("and no chain");
        Ok(if is_commit {
            Statement::Commit
        } else {
            Statement::Rollback
        })
    }

    /// Skips the optional word in statements such as `begin work` and `commit transaction`.
    fn skip_noise_word(&mut self) {
        if !self.eat_words("work") {
            self.eat_words("transaction");
        }
    }

    /// Parses zero or more transaction modes. The commas between them are optional.
    fn modes(&mut self) -> Result<Modes, Report> {
        let mut modes = Modes::default();
        loop {
            if self.eat_words("isolation level") {
                modes.repeatable =
                    self.eat_words("serializable") || self.eat_words("repeatable read");
                if !modes.repeatable && !self.eat_words("read uncommitted") {
                    self.expect_words("read committed")?;
                }
            } else if self.eat_words("read only") {
                modes.read_only = Some(true);
            } else if self.eat_words("read write") {
                modes.read_only = Some(false);
            } else if !self.eat_words("not deferrable") && !self.eat_words("deferrable") {
                return Ok(modes);
            }
            self.eat_symbol(",");
        }
    }

    /// Parses `show`, `reset` or `set`.
    fn setting(&mut self) -> Result<Statement, Report> {
        if self.eat_words("show") {
            return Ok(Statement::Show(self.setting_name()?));
        }
        if self.eat_words("reset") {
            return Ok(Statement::Reset(self.setting_name()?));
        }

        let local = self.eat_words("set local");
        if !local {
            self.expect_words("set")?;
            if self.eat_words("transaction") {
                return Ok(Statement::SetTransaction(self.modes()?));
            }
            if self.eat_words("session characteristics as transaction") {
                // We can't change the defaults, so we only accept this if it's a no-op.
                let modes = self.modes()?;
                return if !modes.repeatable && modes.read_only != Some(true) {
                    Ok(Statement::SetTransaction(Modes::default()))
                } else {
                    Err(self.unsupported("other default for transactions"))
                };
            }
            self.eat_words("session");
        }

        let name = self.setting_name()?;
        if !self.eat_symbol("=") {
            self.eat_words("to");
        }
        let value = if self.eat_words("default") {
            None
        } else {
            Some(self.list(Self::setting_value)?.join(", "))
        };
        Ok(Statement::Set { name, value, local })
    }

    fn setting_name(&mut self) -> Result<String, Report> {
        if self.eat_words("time zone") {
            return Ok("timezone".into());
        }
        if self.eat_words("transaction isolation level") {
            return Ok("transaction_isolation".into());
        }

        let mut name = self.name()?.to_lowercase();
        while self.eat_symbol(".") {
            name.extend([".", &self.name()?]);
        }
        Ok(name)
    }

    fn setting_value(&mut self) -> Result<String, Report> {
        let sign = if self.eat_symbol("-") { "-" } else { "" };
        match self.peek().clone() {
            Token::Word(text) | Token::Quoted(text) | Token::Text(text) | Token::Number(text) => {
                self.advance();
                Ok(format!("{sign}{text}"))
            }
            _ => Err(self.syntax_error()),
        }
    }

    /// Parses `create schema` or `create table`. Ours are fixed, so this skips the definition.
    fn create(&mut self) -> Result<Statement, Report> {
        self.expect_words("create")?;
        let is_schema = self.eat_words("schema");
        if !is_schema && !self.eat_words("table") {
            return Err(self.unsupported("other table than accounts, nor anything else to CREATE"));
        }

        let if_not_exists = self.eat_words("if not exists");
        let name: Table = self.table()?;
        while !self.at_end() && *self.peek() != Token::Symbol(";") {
            self.advance();
        }
        Ok(Statement::Create {
            name,
            is_schema,
            if_not_exists,
        })
    }
}
