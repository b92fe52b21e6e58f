//! The program `log-server`, with its default options.

use crate::bounds::Process;
use crate::client::{Client, Folder};
use crate::cluster::run;
use crate::requests::*;
use std::process::Command;

#[test]
fn records_survive_a_kill_by_default() {
    let folder = Folder::new("default");
    crate::workbook::create(folder.path());
    for offset in 0..2 {
        let mut command = Command::new(env!("CARGO_BIN_EXE_log-server-reference"));
        let (_server, port) = Process::start(command.current_dir(folder.path()));
        run(async {
            let mut client = Client::connect(port).await.unwrap();
            if offset == 0 {
                assert_eq!(create(&mut client, 1, &[]).await, 0);
            }
            assert_eq!(produced(&mut client, 0, one("lamp").bytes()).await, (0, offset));
        });
    }
}
