//! The commands, run as a user runs them, on copies of a small workbook (`fixtures`). They are one program, which links once.

mod between_releases;
mod check;
mod command_line;
mod commands;
mod course;
mod course_assignment;
mod course_handout;
mod course_hidden;
mod course_left_out;
mod course_merge;
#[cfg(unix)]
mod course_ready;
mod course_roster;
mod course_sandbox;
mod course_submissions;
mod doctor;
mod editor;
mod evidence;
mod explore;
mod files;
mod further;
mod guidance;
mod home;
mod hours;
mod independent;
mod lab_files;
mod learners_items;
mod luck;
mod machine;
mod modules;
mod names;
mod new_lab;
mod own_tests;
mod pasting;
mod progress;
mod release;
mod screens;
mod shared_work;
#[cfg(unix)]
mod site;
mod stars;
mod submissions;
mod support;
mod update;
mod waiting;
mod window;
