//! The arguments of `real` and `shop`, the commands that start real processes.

use super::BookOptions;
use clap::Args;

const DESIGN: &str = "For a design";
const CAPSTONE: &str = "For the capstone";

#[derive(Args)]
pub struct Real {
    pub lab: String,
    #[arg(value_name = "CHALLENGE")]
    pub stage: Option<String>,
    /// Download Kafka or build Consul without asking
    #[arg(long, short)]
    pub yes: bool,
    /// Run our solution instead of your code
    #[arg(long)]
    pub solution: bool,
    /// How long the load runs (default: 30)
    #[arg(long, value_name = "N")]
    pub seconds: Option<u64>,
    /// The seed that chooses the orders and the kills
    #[arg(long, value_name = "S")]
    pub seed: Option<u64>,
    #[command(flatten)]
    pub page: BookOptions,

    /// Skip the page, inject faults, and print a result
    #[arg(long, help_heading = DESIGN)]
    pub check: bool,
    /// For shards: run the groups on your own Raft
    #[arg(long, help_heading = DESIGN)]
    pub own_raft: bool,

    /// Use the workbook's servers, not the installed ones
    #[arg(long, help_heading = CAPSTONE)]
    pub ours: bool,
    /// Use this etcd as the store
    #[arg(long, value_name = "HOST:PORT", help_heading = CAPSTONE)]
    pub etcd: Option<String>,
    /// Use this PostgreSQL database for the ledger
    #[arg(long, value_name = "URL", help_heading = CAPSTONE)]
    pub postgres: Option<String>,
    /// Use this Redis for the locks
    #[arg(long, value_name = "HOST:PORT", help_heading = CAPSTONE)]
    pub redis: Option<String>,
    /// Use this Kafka as the log
    #[arg(long, value_name = "HOST:PORT", help_heading = CAPSTONE)]
    pub kafka: Option<String>,
    /// Use this memcached as the cache
    #[arg(long, value_name = "HOST:PORT", help_heading = CAPSTONE)]
    pub memcached: Option<String>,
    /// Use this Consul agent as the registry
    #[arg(long, value_name = "HOST:PORT", help_heading = CAPSTONE)]
    pub consul: Option<String>,
}

impl Real {
    /// Returns the options among `names` that were given, as arguments for an exercise. Prints a
    /// note about each of the others, because which ones apply depends on the lab.
    pub fn only(&self, names: &[&str]) -> Vec<String> {
        let flag = |is_set: bool| is_set.then(Vec::new);
        let value = |value: Option<String>| value.map(|value| vec![value]);
        let number = |number: Option<u64>| value(number.map(|number| number.to_string()));
        let all = [
            ("yes", flag(self.yes)),
            ("solution", flag(self.solution)),
            ("seconds", number(self.seconds)),
            ("seed", number(self.seed)),
            ("port", number(self.page.port.map(u64::from))),
            ("no-open", flag(!self.page.may_open)),
            ("check", flag(self.check)),
            ("own-raft", flag(self.own_raft)),
            ("ours", flag(self.ours)),
            ("etcd", value(self.etcd.clone())),
            ("postgres", value(self.postgres.clone())),
            ("redis", value(self.redis.clone())),
            ("kafka", value(self.kafka.clone())),
            ("memcached", value(self.memcached.clone())),
            ("consul", value(self.consul.clone())),
        ];

        let mut arguments = Vec::new();
        for (name, values) in all {
            match values {
                Some(values) if names.contains(&name) => {
                    arguments.push(format!("--{name}"));
                    arguments.extend(values);
                }
                Some(_) => lab_base::notes::say(&format!(
                    "--{name} has no effect here and is ignored; `cargo lab real --help` lists \
                     the options"
                )),
                None => {}
            }
        }
        arguments
    }
}

#[derive(Args)]
pub struct Shop {
    /// Run our shop instead of yours
    #[arg(long)]
    pub solution: bool,
    /// Use your own servers from these finished labs
    #[arg(long, value_name = "LAB", num_args = 1..)]
    pub mine: Vec<String>,
    #[command(flatten)]
    pub page: BookOptions,
}
