//! The committed code is what the `.proto` files generate. `protox` reads them, so nobody needs
//! `protoc`.

use crate::outcome::{Checked, Outcome, ensure};
use crate::servers::Folder;
use prost_build::{Service, ServiceGenerator};
use protox::prost_reflect::{DescriptorPool, prost_types::FileDescriptorSet};
use std::path::{Path, PathBuf};

const FILES: [&str; 4] = ["kv.proto", "rpc.proto", "v3lock.proto", "v3election.proto"];
const PACKAGES: [&str; 4] = ["mvccpb", "etcdserverpb", "v3lockpb", "v3electionpb"];

fn server() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../../../labs/servers/raft/src")
}

/// What the `.proto` files say.
fn compile() -> Result<FileDescriptorSet, Outcome> {
    let set = protox::compile(FILES, [server().join("proto")]);
    set.map_err(|why| Outcome::Failed(why.to_string()))
}

/// The same, to read and write messages with.
pub fn descriptors() -> Result<DescriptorPool, Outcome> {
    Ok(DescriptorPool::from_file_descriptor_set(compile()?)?)
}

/// Writes each service as a call of the server's macro `service!`.
struct Services;

impl ServiceGenerator for Services {
    fn generate(&mut self, service: Service, code: &mut String) {
        let (name, module) = (&service.name, service.name.to_lowercase());
        *code += &format!(
            "service! {{\n    \"{}.{}\",\n",
            service.package, service.proto_name
        );
        *code += &format!("    {module}_server::{{{name}, {name}Server}},\n");
        *code += &format!("    {module}_client::{name}Client;\n");
        for method in &service.methods {
            let kind = match (method.client_streaming, method.server_streaming) {
                (false, false) => "unary",
                (false, true) => "server_streaming",
                (true, false) => "client_streaming",
                (true, true) => "streaming",
            };
            *code += &format!(
                "    {kind} \"{}\" {}({}) -> {};\n",
                method.proto_name, method.name, method.input_type, method.output_type
            );
        }
        *code += "}\n";
    }
}

/// The generated code by package.
fn generate() -> Result<Vec<(&'static str, String)>, Outcome> {
    let folder = Folder::new()?;
    let set = compile()?;
    prost_build::Config::new()
        .service_generator(Box::new(Services))
        .format(false)
        .out_dir(folder.path())
        .compile_fds(set)?;
    let mut all = Vec::new();
    for package in PACKAGES {
        let code = std::fs::read_to_string(folder.path().join(format!("{package}.rs")))?;
        all.push((package, code));
    }
    Ok(all)
}

fn committed(package: &str) -> PathBuf {
    server().join("pb").join(format!("{package}.in"))
}

/// Compares.
pub fn same() -> Checked {
    for (package, code) in generate()? {
        let there = std::fs::read_to_string(committed(package))?;
        ensure(there == code, || {
            format!(
                "{} is not what the .proto files generate: run `cargo run -p real -- raft proto --write`",
                committed(package).display()
            )
        })?;
    }
    Ok("the committed code is what the .proto files generate".into())
}

/// Writes them anew.
pub fn write() -> Checked {
    for (package, code) in generate()? {
        std::fs::write(committed(package), code)?;
    }
    Ok(format!("{} files written", PACKAGES.len()))
}
