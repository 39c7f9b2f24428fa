//! Starts the shard engine, with io_uring if it is available.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use model::{Clock, FormatLevel};
use prometheus_client::metrics::gauge::{ConstGauge, Gauge};
use prometheus_client::registry::Registry;
use shard::{Engine, EngineOptions, Packing, Replication};
use shard_log::{JournalOptions, PackMode, ReceiptBudget};
use storage::Backend;

use crate::journal_metrics::JournalMetrics;
use crate::receipt_metrics::ReceiptMetrics;

/// A log with a size limit can trim its segments within seconds, as those of lease tables do.
const PACK_DELAY: Duration = Duration::from_secs(2 * 60);
const IDLE_BEFORE_SEAL: Duration = Duration::from_secs(10 * 60);

pub struct EngineSettings {
    pub data_dir: PathBuf,
    /// `None` selects io_uring if this machine allows it.
    pub backend: Option<Backend>,
    /// `None` selects half the number of processors, at least two.
    pub log_threads: Option<usize>,
    /// Memory for the most recent records.
    pub tail_mib: usize,
    /// Memory for concurrent reads of older records from disk.
    pub reads_mib: usize,
    pub replication: Option<Arc<Replication>>,
    /// Memory for the pack that is being built.
    pub pack_mib: usize,
    pub receipts_mib: usize,
    pub format_level: FormatLevel,
}

/// Starts the log threads. The flag is true if io_uring is unavailable, and blocking calls replace it.
///
/// # Errors
/// io_uring was demanded and is unavailable, or a thread cannot start.
pub fn start_engine(
    settings: &EngineSettings,
    clock: &Arc<dyn Clock>,
    registry: &mut Registry,
) -> anyhow::Result<(Engine, bool)> {
    let (backend, is_refused) = backend(settings.backend, registry)?;
    let processors = std::thread::available_parallelism().map_or(1, usize::from);
    let level = ConstGauge::new(settings.format_level as i64);
    registry.register("leat_format_level", "The format level of the data directory", level);
    let (mut log, pack_mode) = log_options(settings.format_level, settings.pack_mib);
    log.receipts.budget = Arc::new(ReceiptBudget::new(settings.receipts_mib << 20));
    let (budget, shared_clock) = (Arc::clone(&log.receipts.budget), Arc::clone(clock));
    registry.register_collector(Box::new(ReceiptMetrics { budget, clock: shared_clock }));
    let journal = (FormatLevel::Journal <= settings.format_level).then(|| {
        let standard = JournalOptions::standard(settings.data_dir.clone(), rand::random());
        // The buffers are part of the tails.
        JournalOptions {
            memory_bytes_max: standard.memory_bytes_max.min(settings.tail_mib << 20),
            ..standard
        }
    });
    let options = EngineOptions {
        backend,
        threads: settings.log_threads.unwrap_or(processors.div_ceil(2).max(2)),
        tail_bytes_max: settings.tail_mib << 20,
        read_bytes_max: settings.reads_mib << 20,
        log,
        journal,
        replication: settings.replication.clone(),
        packing: Some(Packing::start(pack_mode, PACK_DELAY)?),
        data_dir: Some(settings.data_dir.clone()),
    };
    let metrics = shard::Metrics::register(registry);
    let engine = Engine::start(&options, clock, &metrics)?;
    registry.register_collector(Box::new(JournalMetrics(engine.journal().cloned())));
    Ok((engine, is_refused))
}

/// The options for the logs of a data directory. `pack_mib` is the memory for the pack that is being built.
#[must_use]
pub fn log_options(level: FormatLevel, pack_mib: usize) -> (shard_log::Options, PackMode) {
    let mut options = shard_log::Options::standard();
    options.receipts.are_stored = FormatLevel::Receipts <= level;
    if level < FormatLevel::Packs {
        return (options, PackMode::Estimate);
    }
    let bytes_max = (pack_mib as u64) << 20;
    // The pack of each new segment fits into the memory.
    options.segment_bytes_max = options.segment_bytes_max.min(bytes_max);
    options.idle_before_seal = Some(IDLE_BEFORE_SEAL);
    (options, PackMode::Write { bytes_max })
}

/// Selects the backend. The flag is true if io_uring would be the default but is unavailable.
fn backend(wanted: Option<Backend>, registry: &mut Registry) -> anyhow::Result<(Backend, bool)> {
    let refused: Gauge = Gauge::default();
    registry.register(
        "leat_io_uring_refused",
        "1 when io_uring was refused and blocking calls are used instead",
        refused.clone(),
    );
    match (wanted, storage::uring::probe()) {
        (Some(Backend::Blocking), _) => Ok((Backend::Blocking, false)),
        (_, Ok(())) => Ok((Backend::Uring, false)),
        (Some(Backend::Uring), Err(error)) => Err(error.into()),
        (None, Err(error)) => {
            refused.set(1);
            tracing::warn!(
                %error,
                "io_uring is unavailable, using blocking calls instead, which are slower; set --backend blocking to confirm"
            );
            Ok((Backend::Blocking, true))
        }
    }
}
