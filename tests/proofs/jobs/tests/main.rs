//! Tests of `cargo jobs` and of the job table. The jobs are shell scripts, so these tests need Unix.
#![cfg(unix)]

mod every_test;
mod gate;
mod repository;
mod running;
mod selection;
mod workbook;
