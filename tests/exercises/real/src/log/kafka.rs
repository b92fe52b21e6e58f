//! A real Kafka 4.4. Maven fetches it once, and it runs as one process that is broker and controller (KRaft).

use crate::consent::refuses;
use crate::outcome::{Outcome, fail};
use crate::servers::{Folder, free_port};
use crate::tools::{folder, runs, text, tool};
use std::fs::{self, File};
use std::net::TcpStream;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

/// How to get Java and Maven.
pub const GET_KAFKA: &str = "Kafka needs Java 17 or newer, and Maven fetches it from Maven Central: \
                             `apt-get install default-jre-headless maven`, or `brew install openjdk maven` and \
                             `export PATH=\"$(brew --prefix openjdk)/bin:$PATH\"`";
const MIN_JAVA_VERSION: u32 = 17;
/// Kafka, its command-line tools, and a printer for their warnings.
const POM: &str = include_str!("kafka/pom.xml");
/// The timeout of a broker's start. It allows for a busy machine.
const PATIENCE: Duration = Duration::from_secs(120);
/// The cluster's id: sixteen bytes in Base64.
const CLUSTER: &str = "b25lLWJyb2tlci1sb2ctMQ";

/// A broker, which is killed when this value is dropped. Its files are removed with it.
pub struct Kafka {
    child: Child,
    port: u16,
    folder: Folder,
}

impl Kafka {
    /// Starts a broker on free ports, and waits until it listens. `settings` are further lines of its
    /// `server.properties`, such as `num.partitions=3`; a topic is created when a client first asks for it.
    pub fn start(settings: &[&str]) -> Result<Kafka, Outcome> {
        Kafka::start_at(free_port()?, settings)
    }

    /// The same, on this port.
    pub fn start_at(port: u16, settings: &[&str]) -> Result<Kafka, Outcome> {
        let folder = Folder::new()?;
        let log = File::create(folder.path().join("server.log"))?;
        let child = broker(folder.path(), port, settings)?
            .stdout(log.try_clone()?)
            .stderr(log)
            .spawn()?;
        let mut kafka = Kafka {
            child,
            port,
            folder,
        };
        kafka.wait_until_it_listens()?;
        Ok(kafka)
    }

    /// `127.0.0.1:PORT`.
    pub fn address(&self) -> String {
        format!("127.0.0.1:{}", self.port)
    }

    /// Its process id.
    pub fn pid(&self) -> u32 {
        self.child.id()
    }

    /// The folder with a folder for each partition, such as `pay-0`.
    pub fn data(&self) -> PathBuf {
        self.folder.path().join("data")
    }

    fn wait_until_it_listens(&mut self) -> Result<(), Outcome> {
        let started = Instant::now();
        while TcpStream::connect(("127.0.0.1", self.port)).is_err() {
            let ended = self.child.try_wait()?;
            if ended.is_some() || started.elapsed() > PATIENCE {
                let said = fs::read(self.folder.path().join("server.log"))?;
                let what = match ended {
                    Some(status) => format!("ended with {status}"),
                    None => format!("did not listen within {PATIENCE:?}"),
                };
                return fail(format!("Kafka {what}; it said: {}", text(&said)));
            }
            std::thread::sleep(Duration::from_millis(20));
        }
        Ok(())
    }
}

impl Drop for Kafka {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

/// Prepares the files of a broker in this empty folder, and returns the command that starts it.
pub fn broker(folder: &Path, port: u16, settings: &[&str]) -> Result<Command, Outcome> {
    let properties = folder.join("server.properties");
    let text = properties_of(port, free_port()?, &folder.join("data"), settings);
    fs::write(&properties, text)?;
    format_storage(&properties)?;
    let mut command = java("kafka.Kafka")?;
    command.arg(properties);
    Ok(command)
}

/// Returns `NotRun` unless `java` works and is new enough. On macOS it always exists, but may only
/// print an error.
pub fn require_java() -> Result<(), Outcome> {
    let mut java = Command::new("java");
    java.args(["-XshowSettings:properties", "-version"]);
    let output = tool(&mut java, GET_KAFKA)?;

    // Up to Java 8, the version is `1.8` or similar, which doesn't parse.
    let version = String::from_utf8_lossy(&output.stderr)
        .lines()
        .find_map(|line| line.trim().strip_prefix("java.specification.version = "))
        .and_then(|version| version.parse::<u32>().ok());
    if output.status.success() && version >= Some(MIN_JAVA_VERSION) {
        Ok(())
    } else {
        let what = format!("Java {MIN_JAVA_VERSION}");
        Err(Outcome::not_run(what, GET_KAFKA))
    }
}

/// A class of Kafka's, ready to run: a tool such as `org.apache.kafka.tools.ConsoleProducer`, or a server.
pub fn java(class: &str) -> Result<Command, Outcome> {
    require_java()?;
    let mut command = Command::new("java");
    command.args([
        "-Xmx512m",
        "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn",
        "-cp",
    ]);
    command.arg(jars()?.join("*")).arg(class);
    command.stdin(Stdio::null());
    Ok(command)
}

/// Whether Kafka would have to be downloaded first, and the user refuses that.
pub fn is_refused() -> Result<bool, Outcome> {
    let is_there = has_kafka(&folder("kafka-server")?.join("jars"));
    let work = "download it with Maven (54 MB)";
    let can_get = || require_java().is_ok() && runs("mvn", "--version");
    Ok(!is_there && can_get() && refuses("Kafka", work, "log-server"))
}

/// Whether the folder has the jars of the wanted version, according to the `pom.xml` beside them.
fn has_kafka(jars: &Path) -> bool {
    fs::read_to_string(jars.join("pom.xml")).is_ok_and(|pom| pom == POM)
}

/// The folder with Kafka's jars. Maven fetches them once.
pub fn jars() -> Result<PathBuf, Outcome> {
    let place = folder("kafka-server")?;
    let jars = place.join("jars");
    if has_kafka(&jars) {
        return Ok(jars);
    }
    println!("downloading Kafka with Maven (54 MB, first run only)");
    let new = place.join(format!("new-{}", std::process::id()));
    fs::create_dir_all(&new)?;
    fs::write(new.join("pom.xml"), POM)?;
    let fetched = fetch(&new);
    if fetched.is_ok() {
        let _older = fs::remove_dir_all(&jars);
        let _or_another_was_faster = fs::rename(&new, &jars);
    }
    let _moved = fs::remove_dir_all(&new);
    fetched?;
    match has_kafka(&jars) {
        true => Ok(jars),
        false => fail(format!("can't save Kafka in {}", jars.display())),
    }
}

fn fetch(into: &Path) -> Result<(), Outcome> {
    let mut maven = Command::new("mvn");
    maven.args(["--batch-mode", "--quiet", "dependency:copy-dependencies"]);
    maven.arg("-DoutputDirectory=.").current_dir(into);
    let output = tool(&mut maven, GET_KAFKA)?;
    if output.status.success() {
        return Ok(());
    }
    let why = text(&output.stdout);
    Err(Outcome::not_run(format!("Kafka ({why})"), GET_KAFKA))
}

/// Writes the first records of the cluster's own log.
fn format_storage(properties: &Path) -> Result<(), Outcome> {
    let mut format = java("kafka.tools.StorageTool")?;
    format.args(["format", "-t", CLUSTER, "-c"]).arg(properties);
    let output = tool(&mut format, GET_KAFKA)?;
    let why = String::from_utf8_lossy(&output.stderr);
    match output.status.success() {
        true => Ok(()),
        false => fail(format!("Kafka cannot format its storage: {why}")),
    }
}

fn properties_of(port: u16, controller: u16, data: &Path, settings: &[&str]) -> String {
    let data = data.display();
    let settings = settings.join("\n");
    format!(
        "process.roles=broker,controller
node.id=1
controller.quorum.voters=1@127.0.0.1:{controller}
listeners=PLAINTEXT://127.0.0.1:{port},CONTROLLER://127.0.0.1:{controller}
advertised.listeners=PLAINTEXT://127.0.0.1:{port}
controller.listener.names=CONTROLLER
inter.broker.listener.name=PLAINTEXT
log.dirs={data}
offsets.topic.replication.factor=1
offsets.topic.num.partitions=1
transaction.state.log.replication.factor=1
transaction.state.log.min.isr=1
# A group of few members begins at once, and a member that crashed is missed soon.
group.initial.rebalance.delay.ms=0
group.min.session.timeout.ms=500
{settings}
"
    )
}
