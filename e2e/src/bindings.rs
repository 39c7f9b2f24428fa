//! The example of `docs/bindings.md`, with real servers in the place of its addresses.

use std::path::Path;

use crate::destinations::{ACCESS_KEY, SECRET_KEY, Server};
use crate::manual::Page;

pub struct BindingsExample {
    /// The values for the chart, or the file for `--bindings`.
    pub values: String,
    /// The manifest of the Secret.
    pub secret: String,
    pub glue: Server,
    _functions: Server,
}

impl BindingsExample {
    /// Starts the servers for functions and for Glue on this address.
    ///
    /// # Errors
    /// A server does not start.
    pub fn start(directory: &Path, ip: &str, s3: &Server) -> anyhow::Result<BindingsExample> {
        let glue = Server::moto(&directory.join("glue"), ip)?;
        let functions = Server::functions(&directory.join("functions"), ip)?;
        let page = Page::read("docs/bindings.md")
            .replace("http://minio.storage.svc:9000", &s3.endpoint())
            .replace("http://functions.shop.svc", &functions.endpoint())
            .replace("http://glue.shop.svc", &glue.endpoint())
            .replace("https://collector.example.com", "http://127.0.0.1:1")
            .replace("KEY_ID", ACCESS_KEY)
            .replace("SECRET_KEY", SECRET_KEY)
            .replace("TOKEN", "sesame");
        let [values, secret] =
            [0, 1].map(|at| page.code("yaml").nth(at).unwrap_or_default().to_owned());
        Ok(BindingsExample { values, secret, glue, _functions: functions })
    }
}
