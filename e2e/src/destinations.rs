//! Real servers for tests of delivery streams. Each is a process on free ports of this machine.

use std::net::TcpStream;
use std::os::unix::fs::PermissionsExt;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use anyhow::{Context, bail, ensure};
use rustix::process::{Pid, Signal, kill_process};

use crate::{free_port, free_ports};

mod s3;

/// The time limit without a new log line during the start. Servers in Java need minutes on a busy
/// machine.
const SILENT_MAX: Duration = Duration::from_secs(120);

/// The user id of `nobody`, which owns no files.
const NOBODY: u32 = 65_534;

/// The access key id of the S3 server.
pub const ACCESS_KEY: &str = "leatkey";
/// The secret access key of the S3 server.
pub const SECRET_KEY: &str = "leatsecret";

/// The storage account of Azurite.
pub const AZURE_ACCOUNT: &str = "devstoreaccount1";
/// The public, documented account key of Azurite.
pub const AZURE_KEY: &str =
    "Eby8vdM02xNOcqFlqUwJPLlmEtlCDXJ1OUzFT50uSRZ6IFsuFq2UVErCz4I6tq/K1SZFPTOtr/KBHBeksoGMGw==";

/// The user of the Snowflake simulators.
pub const SNOWFLAKE_USER: &str = "loader";
/// The passphrase of the user's private key.
pub const SNOWFLAKE_PASSPHRASE: &str = "leatphrase";

/// Options for Java programs that run for a minute only: no optimising compiler, and no checks of
/// bytecode. They more than halve the CPU time for the start of OpenSearch.
const SHORT_LIVED_JAVA: &str = "-XX:TieredStopAtLevel=1 -XX:-PrintWarnings \
    -XX:+UnlockDiagnosticVMOptions -XX:-BytecodeVerificationRemote";

/// Apache Iceberg's REST catalog.
const ICEBERG: &str = "iceberg-open-api-1.10.0.jar";

/// A running server. It is killed when dropped.
pub struct Server {
    command: Command,
    child: Child,
    ip: String,
    port: u16,
    log: PathBuf,
}

impl Server {
    /// Starts `e2e/destinations/gcs`, an emulator of Google Cloud Storage without authentication,
    /// with its data in `directory`. It has a bucket `lake`.
    ///
    /// # Errors
    /// The server does not start.
    pub fn gcs(directory: &Path) -> anyhow::Result<Server> {
        let unfinished = directory.join("unfinished");
        std::fs::create_dir_all(&unfinished)?;
        let port = free_port()?;
        let mut command = Command::new(servers().join("gcs"));
        command.arg(format!("127.0.0.1:{port}")).arg(directory.join("buckets"));
        // Otherwise, temporary files that a kill leaves behind would appear in a bucket.
        command.env("TMPDIR", unfinished);
        Server::start(command, port, directory)
    }

    /// Starts Azurite, an emulator of Azure Blob Storage that verifies signatures, with its data in
    /// `directory`. It has a container `lake`.
    ///
    /// # Errors
    /// The server does not start.
    pub fn azure(directory: &Path) -> anyhow::Result<Server> {
        std::fs::create_dir_all(directory)?;
        let port = free_port()?;
        let mut command =
            Command::new(servers().join("azurite-3.35.0/node_modules/.bin/azurite-blob"));
        // The client library that reads the results may use a newer API version.
        command.args([
            "--disableTelemetry",
            "--skipApiVersionCheck",
            "--silent",
            "--blobPort",
            &port.to_string(),
        ]);
        command.arg("--location").arg(directory);
        let server = Server::start(command, port, directory)?;
        let script = "import azure.storage.blob, sys\n\
            azure.storage.blob.ContainerClient(sys.argv[1], 'lake',\n\
            credential={'account_name': sys.argv[2], 'account_key': sys.argv[3]}).create_container()\n";
        let account = format!("{}/{AZURE_ACCOUNT}", server.endpoint());
        let created = Command::new(python_bin("python"))
            .args(["-c", script, &account, AZURE_ACCOUNT, AZURE_KEY])
            .output()?;
        ensure!(created.status.success(), "{}", String::from_utf8_lossy(&created.stderr));
        Ok(server)
    }

    /// Starts Elasticsearch or OpenSearch, with its data in `directory`.
    ///
    /// # Errors
    /// The server does not start.
    pub fn search(name: &str, version: &str, directory: &Path) -> anyhow::Result<Server> {
        let home = servers().join(format!("{name}-{version}"));
        let ports = free_ports::<2>()?;
        let config = directory.join("config");
        std::fs::create_dir_all(&config)?;
        for entry in std::fs::read_dir(home.join("config"))? {
            let file = entry?.path();
            if let (true, Some(file_name)) = (file.is_file(), file.file_name()) {
                // Without the logs of the garbage collector, which would be written beside the
                // program.
                let text = std::fs::read_to_string(&file)?;
                let lines = text.lines().filter(|line| !line.contains("gc.log"));
                let text = lines.collect::<Vec<_>>().join("\n");
                std::fs::write(config.join(file_name), text)?;
            }
        }
        let settings = format!(
            "network.host: 127.0.0.1\nhttp.port: {}\ntransport.port: {}\n\
             discovery.type: single-node\npath.data: {at}/data\npath.logs: {at}/logs\n\
             cluster.routing.allocation.disk.threshold_enabled: false\n{}",
            ports[0],
            ports[1],
            if name == "elasticsearch" { "xpack.security.enabled: false\n" } else { "" },
            at = directory.display(),
        );
        std::fs::write(config.join(format!("{name}.yml")), settings)?;
        let mut command = Command::new(home.join("bin").join(name));
        command.env(
            if name == "opensearch" { "OPENSEARCH_PATH_CONF" } else { "ES_PATH_CONF" },
            &config,
        );
        let temporary = directory.join("tmp");
        std::fs::create_dir_all(&temporary)?;
        let prefix = if name == "opensearch" { "OPENSEARCH" } else { "ES" };
        let options = format!("-Xms512m -Xmx512m {SHORT_LIVED_JAVA}");
        // Elasticsearch is started by another program in Java.
        command.env(format!("{prefix}_JAVA_OPTS"), options).env("CLI_JAVA_OPTS", SHORT_LIVED_JAVA);
        command.env(format!("{prefix}_JAVA_HOME"), java_home()?).env("HOME", directory);
        command.env(format!("{prefix}_TMPDIR"), &temporary);
        if rustix::process::geteuid().is_root() {
            // Both refuse to run as root.
            let above = directory.parent().context("a directory in another")?;
            std::fs::set_permissions(above, std::fs::Permissions::from_mode(0o755))?;
            let chown = Command::new("chown").args(["-R", "nobody"]).arg(directory).status()?;
            ensure!(chown.success(), "give {} to nobody", directory.display());
            command.uid(NOBODY);
        }
        Server::start(command, ports[0], directory)
    }

    /// Starts the OpenTelemetry collector with a Splunk HTTP event collector on the server's port.
    /// The returned port has an HTTP endpoint for Firehose with the access key `key`. The received
    /// events are in `directory/received.jsonl`.
    ///
    /// # Errors
    /// The server does not start.
    pub fn collector(directory: &Path) -> anyhow::Result<(Server, u16)> {
        std::fs::create_dir_all(directory)?;
        let ports = free_ports::<2>()?;
        let config = format!(
            "extensions: {{ack: {{}}}}
receivers:
  splunk_hec: {{endpoint: '127.0.0.1:{}', ack: {{extension: ack}}}}
  awsfirehose: {{endpoint: '127.0.0.1:{}', encoding: cwlogs, access_key: key}}
exporters:
  file: {{path: '{}', append: true}}
service:
  extensions: [ack]
  telemetry: {{metrics: {{level: none}}}}
  pipelines: {{logs: {{receivers: [splunk_hec, awsfirehose], exporters: [file]}}}}
",
            ports[0],
            ports[1],
            directory.join("received.jsonl").display()
        );
        let file = directory.join("collector.yaml");
        std::fs::write(&file, config)?;
        let mut command = Command::new(servers().join("collector/collector"));
        command.arg("--config").arg(&file);
        Ok((Server::start(command, ports[0], directory)?, ports[1]))
    }

    /// Starts PostgreSQL behind `e2e/destinations/redshift.py`, which adds Redshift's COPY from
    /// this S3 server, with its data in `directory`. The returned port is PostgreSQL's own. `sql`
    /// runs in the database `dev`, which belongs to the user `loader` with the password `loaded`.
    ///
    /// # Errors
    /// The server does not start.
    pub fn redshift(directory: &Path, s3: &Server, sql: &str) -> anyhow::Result<(Server, u16)> {
        std::fs::create_dir_all(directory)?;
        let ports = free_ports::<2>()?;
        let script = Path::new(env!("CARGO_MANIFEST_DIR")).join("destinations/redshift.py");
        let mut command = Command::new(python_bin("python"));
        command.arg(script).args(ports.iter().map(u16::to_string));
        command.arg(directory).args([&s3.endpoint(), sql]);
        command.envs([("ROLE_ACCESS_KEY", ACCESS_KEY), ("ROLE_SECRET_KEY", SECRET_KEY)]);
        Ok((Server::start(command, ports[0], directory)?, ports[1]))
    }

    /// Starts a simulator of the Redshift Data API, written from the AWS documentation. It runs
    /// statements on `redshift`, whose PostgreSQL has the other port. It accepts the access key of
    /// the S3 server, in the region us-east-1.
    ///
    /// # Errors
    /// The server does not start.
    pub fn redshift_data(
        directory: &Path,
        (redshift, postgres): (&Server, u16),
    ) -> anyhow::Result<Server> {
        std::fs::create_dir_all(directory)?;
        let port = free_port()?;
        let script = Path::new(env!("CARGO_MANIFEST_DIR")).join("destinations/redshift_data.py");
        let mut command = Command::new(python_bin("python"));
        command.arg(script).args([port, redshift.port, postgres].map(|port| port.to_string()));
        command.args(["us-east-1", ACCESS_KEY, SECRET_KEY]);
        Server::start(command, port, directory)
    }

    /// Starts Moto: AWS Glue and S3 in memory.
    ///
    /// # Errors
    /// The server does not start.
    pub fn moto(directory: &Path, ip: &str) -> anyhow::Result<Server> {
        std::fs::create_dir_all(directory)?;
        let port = free_port()?;
        let mut command = Command::new(python_bin("moto_server"));
        command.args(["-H", ip, "-p", &port.to_string()]);
        Server::start_at(command, (ip, port), directory)
    }

    /// Starts kinesalite: Kinesis Data Streams in memory.
    ///
    /// # Errors
    /// The server does not start.
    pub fn kinesalite(directory: &Path) -> anyhow::Result<Server> {
        std::fs::create_dir_all(directory)?;
        let port = free_port()?;
        let mut command = Command::new("node");
        // Its own command would listen on all addresses.
        let script =
            format!("require('kinesalite')({{shardLimit: 100}}).listen({port}, '127.0.0.1')");
        command.args(["-e", &script]).current_dir(servers().join("kinesalite-3.3.3"));
        Server::start(command, port, directory)
    }

    /// Starts the server of `e2e/clients/functions`.
    ///
    /// # Errors
    /// The server does not start.
    pub fn functions(directory: &Path, ip: &str) -> anyhow::Result<Server> {
        std::fs::create_dir_all(directory)?;
        let port = free_port()?;
        let mut command = Command::new(python_bin("python"));
        command.args([
            concat!(env!("CARGO_MANIFEST_DIR"), "/clients/functions/server.py"),
            ip,
            &port.to_string(),
        ]);
        Server::start_at(command, (ip, port), directory)
    }

    /// Starts a simulator of Snowpipe Streaming, written from Snowflake's documentation. It accepts
    /// the key of [`snowflake_key`]. `flags` select its faults.
    ///
    /// # Errors
    /// The server does not start.
    pub fn snowpipe(directory: &Path, flags: &[&str]) -> anyhow::Result<Server> {
        std::fs::create_dir_all(directory)?;
        snowflake_key(directory)?;
        let port = free_port()?;
        let script = Path::new(env!("CARGO_MANIFEST_DIR")).join("destinations/snowpipe.py");
        let mut command = Command::new(python_bin("python"));
        command.arg(script).arg(port.to_string()).arg(directory.join("public.pem"));
        command.args(["localhost", SNOWFLAKE_USER, "--journal"]).arg(directory.join("journal"));
        command.args(flags);
        Server::start(command, port, directory)
    }

    /// Starts Apache Iceberg's REST catalog, with its data in `directory` and its tables in the
    /// bucket `lake` of this S3 server.
    ///
    /// # Errors
    /// The server does not start.
    pub fn iceberg(directory: &Path, s3: &Server) -> anyhow::Result<Server> {
        std::fs::create_dir_all(directory)?;
        let port = free_port()?;
        let mut command = Command::new(java_home()?.join("bin/java"));
        command.args(SHORT_LIVED_JAVA.split(' ')).args(["-XX:+UseSerialGC", "-Xmx512m", "-jar"]);
        command.arg(servers().join(ICEBERG));
        command.env("CATALOG_REST_PORT", port.to_string());
        // With SQLite's default journal, an interrupted read blocks all commits until the catalog
        // is restarted.
        let database = directory.join("catalog.db");
        let database = format!("jdbc:sqlite:{}?journal_mode=WAL", database.display());
        // With a second connection to SQLite, concurrent requests can make commits fail.
        command.env("CATALOG_URI", database).env("CATALOG_CLIENTS", "1");
        command.envs([
            ("CATALOG_CATALOG__IMPL", "org.apache.iceberg.jdbc.JdbcCatalog"),
            ("CATALOG_WAREHOUSE", "s3://lake/tables"),
            ("CATALOG_IO__IMPL", "org.apache.iceberg.aws.s3.S3FileIO"),
            ("CATALOG_S3_PATH__STYLE__ACCESS", "true"),
            ("CATALOG_S3_ENDPOINT", &s3.endpoint()),
            ("CATALOG_S3_ACCESS__KEY__ID", ACCESS_KEY),
            ("CATALOG_S3_SECRET__ACCESS__KEY", SECRET_KEY),
            ("AWS_REGION", "us-east-1"),
        ]);
        Server::start(command, port, directory)
    }

    /// Starts fakesnow, with its data in `directory`: Snowflake's SQL and the API of Snowflake's
    /// drivers, on DuckDB, without authentication.
    ///
    /// # Errors
    /// The server does not start.
    pub fn fakesnow(directory: &Path) -> anyhow::Result<Server> {
        std::fs::create_dir_all(directory)?;
        snowflake_key(directory)?;
        let port = free_port()?;
        // The `fakesnow` program itself does not store data.
        let script = "import sys, uvicorn, fakesnow.server as server\n\
            app = server.create_app(db_path=sys.argv[1])\n\
            uvicorn.run(app, host='127.0.0.1', port=int(sys.argv[2]), log_level='warning')\n";
        let mut command = Command::new(python_bin("python"));
        command.args(["-c", script]).arg(directory).arg(port.to_string());
        Server::start(command, port, directory)
    }

    /// Starts MLServer with DETR as the model `detector`. It takes pictures of 512 × 512 pixels, and its class 1 is a person.
    ///
    /// # Errors
    /// The server does not start.
    pub fn mlserver(directory: &Path) -> anyhow::Result<Server> {
        std::fs::create_dir_all(directory)?;
        let settings = serde_json::json!({
            "name": "detector",
            "implementation": "mlserver_detector.Detector",
            "parameters": {"uri": servers().join("detr-resnet-50")},
            "inputs": [{"name": "images", "datatype": "FP32", "shape": [-1, 512, 512, 3]}],
            "outputs": [{"name": "objects", "datatype": "FP32", "shape": [-1, 100, 6]}],
        });
        std::fs::write(directory.join("model-settings.json"), settings.to_string())?;
        Server::start_mlserver(directory)
    }

    /// MLServer with these ONNX files, each with its name.
    ///
    /// # Errors
    /// The server does not start.
    pub fn mlserver_with_onnx(
        directory: &Path,
        models: &[(&str, PathBuf)],
    ) -> anyhow::Result<Server> {
        for (name, file) in models {
            let settings = serde_json::json!({"name": name, "implementation": "mlserver_onnx.Onnx", "parameters": {"uri": file}});
            std::fs::create_dir_all(directory.join(name))?;
            std::fs::write(directory.join(name).join("model-settings.json"), settings.to_string())?;
        }
        Server::start_mlserver(directory)
    }

    fn start_mlserver(directory: &Path) -> anyhow::Result<Server> {
        let ports = free_ports::<3>()?;
        let mut command = Command::new(servers().join("mlserver/bin/mlserver"));
        command.args(["start", "."]).current_dir(directory);
        for (name, port) in ["HTTP", "GRPC", "METRICS"].iter().zip(ports) {
            command.env(format!("MLSERVER_{name}_PORT"), port.to_string());
        }
        command.envs([("MLSERVER_HOST", "127.0.0.1"), ("MLSERVER_PARALLEL_WORKERS", "0")]);
        command.env("PYTHONPATH", concat!(env!("CARGO_MANIFEST_DIR"), "/destinations"));
        Server::start(command, ports[0], directory)
    }

    fn start(command: Command, port: u16, directory: &Path) -> anyhow::Result<Server> {
        Server::start_at(command, ("127.0.0.1", port), directory)
    }

    fn start_at(
        mut command: Command,
        (ip, port): (&str, u16),
        directory: &Path,
    ) -> anyhow::Result<Server> {
        let log = directory.join("log");
        let output = std::fs::File::options().create(true).append(true).open(&log)?;
        // Several servers share the machine. With one thread, those in Go need a quarter less processor time.
        command.env("GOMAXPROCS", "1");
        command.stdin(Stdio::null()).stdout(output.try_clone()?).stderr(output);
        let child = spawn(&mut command)?;
        let mut server = Server { command, child, ip: ip.to_owned(), port, log };
        // A server that stalls on a busy machine gets two more attempts.
        for _ in 0..2 {
            if server.wait_until_listening().is_ok() {
                return Ok(server);
            }
            server.kill();
            std::thread::sleep(Duration::from_secs(1));
            server.child = spawn(&mut server.command)?;
        }
        server.wait_until_listening()?;
        Ok(server)
    }

    /// Starts a server that has ended again, with the same data.
    ///
    /// # Errors
    /// The server does not start.
    pub fn restart(&mut self) -> anyhow::Result<()> {
        self.child = spawn(&mut self.command)?;
        self.wait_until_listening()
    }

    /// Sends SIGKILL to all processes of the server.
    pub fn kill(&mut self) {
        if self.child.try_wait().is_ok_and(|status| status.is_some()) {
            // The process id may belong to another process by now.
            return;
        }
        for pid in processes(self.child.id()).into_iter().filter_map(Pid::from_raw) {
            // The process may have ended by itself.
            let _ = kill_process(pid, Signal::KILL);
        }
        let _ = self.child.wait();
    }

    /// Sends SIGTERM and waits until the server has ended.
    ///
    /// # Errors
    /// The process does not exist.
    pub fn stop(&mut self) -> anyhow::Result<()> {
        let pid = i32::try_from(self.child.id()).ok().and_then(Pid::from_raw);
        kill_process(pid.context("a process id")?, Signal::TERM)?;
        self.child.wait()?;
        Ok(())
    }

    fn wait_until_listening(&mut self) -> anyhow::Result<()> {
        let (mut progress, mut log_bytes) = (Instant::now(), 0);
        while TcpStream::connect((&*self.ip, self.port)).is_err() {
            if let Some(status) = self.child.try_wait()? {
                bail!("{status}: {}", self.logged());
            }
            let log_bytes_now = std::fs::metadata(&self.log)?.len();
            if log_bytes_now != log_bytes {
                (progress, log_bytes) = (Instant::now(), log_bytes_now);
            }
            if SILENT_MAX < progress.elapsed() {
                bail!("does not listen on port {}: {}", self.port, self.logged());
            }
            std::thread::sleep(Duration::from_millis(50));
        }
        Ok(())
    }

    #[must_use]
    pub fn port(&self) -> u16 {
        self.port
    }

    /// `IP:PORT`
    #[must_use]
    pub fn address(&self) -> String {
        format!("{}:{}", self.ip, self.port)
    }

    /// The HTTP URL with the IP address.
    #[must_use]
    pub fn endpoint(&self) -> String {
        format!("http://{}", self.address())
    }

    /// The HTTP URL with the name `localhost`.
    #[must_use]
    pub fn named_endpoint(&self) -> String {
        format!("http://localhost:{}", self.port)
    }

    /// The last 50 lines of the log.
    #[must_use]
    pub fn logged(&self) -> String {
        let log = std::fs::read_to_string(&self.log).unwrap_or_default();
        let lines: Vec<&str> = log.lines().collect();
        lines[lines.len().saturating_sub(50)..].join("\n")
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        self.kill();
        // The log goes with the temporary directory of the test.
        if std::thread::panicking() {
            eprintln!("--- the end of {}\n{}", self.log.display(), self.logged());
        }
    }
}

fn spawn(command: &mut Command) -> anyhow::Result<Child> {
    command.spawn().with_context(|| format!("start {command:?}; e2e/test.sh installs it"))
}

/// The process ids of a process and its descendants. The process itself is first, so that it is
/// killed before it can notice the end of its children.
fn processes(id: u32) -> Vec<i32> {
    let children = std::fs::read_to_string(format!("/proc/{id}/task/{id}/children"));
    let children = children.unwrap_or_default();
    let children = children.split_whitespace().filter_map(|id| id.parse().ok());
    i32::try_from(id).into_iter().chain(children.flat_map(processes)).collect()
}

/// The directory in which `e2e/destinations/install.sh` installs servers and footage.
#[must_use]
pub fn servers() -> PathBuf {
    let named = std::env::var_os("LEAT_E2E_SERVERS").map(PathBuf::from);
    named.unwrap_or_else(|| PathBuf::from("/var/tmp/leat-e2e-servers"))
}

/// The command line of Apache Iceberg's own reader, without the arguments that select a table. No
/// argument contains a space.
///
/// # Errors
/// Java is not installed.
pub fn iceberg_reader() -> anyhow::Result<String> {
    let (java, servers) = (java_home()?.join("bin/java"), servers());
    Ok(format!(
        "{} {SHORT_LIVED_JAVA} -XX:+UseSerialGC -Xmx512m \
         -cp {at}/iceberg-reader:{at}/iceberg-reader/*:{at}/{ICEBERG} Read",
        java.display(),
        at = servers.display()
    ))
}

/// The home directory of the default Java installation.
///
/// # Errors
/// `java` is not in PATH.
pub fn java_home() -> anyhow::Result<PathBuf> {
    let java = Command::new("sh").args(["-c", "readlink -f \"$(command -v java)\""]).output()?;
    let java = PathBuf::from(String::from_utf8(java.stdout)?.trim());
    let home = java.ancestors().nth(2).context("java is not installed")?;
    Ok(home.to_owned())
}

/// Creates a key pair in `directory` with openssl: `private.pem`, encrypted, and `public.pem`.
fn snowflake_key(directory: &Path) -> anyhow::Result<()> {
    let passphrase = format!("pass:{SNOWFLAKE_PASSPHRASE}");
    let (private, public) = (directory.join("private.pem"), directory.join("public.pem"));
    let openssl = |args: &[&str], out: &Path| {
        let output = Command::new("openssl").args(args).arg("-out").arg(out).output();
        let output = output.context("run openssl; e2e/test.sh installs it")?;
        if !output.status.success() {
            bail!("openssl: {}", String::from_utf8_lossy(&output.stderr));
        }
        Ok(())
    };
    openssl(&["genpkey", "-algorithm", "RSA", "-aes-256-cbc", "-pass", &passphrase], &private)?;
    let key = private.display().to_string();
    openssl(&["pkey", "-in", &key, "-passin", &passphrase, "-pubout"], &public)
}

/// The path of a program in the Python environment that `e2e/setup.sh` creates.
#[must_use]
pub fn python_bin(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join(".venv/bin").join(name)
}
