"""The suites, with the modules that belong to each and the programs that they need."""

from . import requirements as needs
from .steps import Requirement, RustTests, Script, Setup, Suite


def modules(binary: str, *names: str) -> str:
    """A filterset for the tests of e2e/tests/BINARY that are in a module with one of these names, at any depth."""
    return f"(binary_id(e2e::{binary}) & test(/(^|::)({'|'.join(names)})::/))"


def named(*patterns: str) -> str:
    """A filterset for the tests whose names match one of these regular expressions."""
    return f"test(/{'|'.join(patterns)}/)"


COMPILER = Setup("compiler", "e2e/packages.sh build-essential protobuf-compiler")
# Installed early, because a requirement checks its version.
JQ = Setup("jq", "e2e/packages.sh jq:jq")
NEXTEST = Setup("nextest", "e2e/download.sh nextest")
BUILD = Setup("build", "cargo build --locked --workspace --bins --tests --keep-going")
QUICK = Setup(
    "quick",
    "env -u RUSTC_WORKSPACE_WRAPPER cargo build --locked --profile quick --package dataplane --bin leat"
    " --no-default-features",
)
PYTHON = Setup("python", "e2e/setup.sh")
TOOLS = Setup(
    "tools", "e2e/packages.sh curl faketime ffmpeg openssl && e2e/download.sh flights && e2e/download.sh vega"
)
JAVA = Setup("java", "e2e/packages.sh javac:default-jdk-headless mvn:maven")
GO_AND_NODE = Setup("go-and-node", "e2e/packages.sh go:golang-go node:nodejs npm:npm")
WEB_IDENTITY = Setup(
    "web-identity", "cd e2e/clients/sdk/web-identity && mvn -q -B compile dependency:copy-dependencies"
)
CHROMIUM = Setup("chromium", "e2e/packages.sh /usr/bin/chromium:chromium")
CONSOLE_TOOLS = Setup("console-tools", "e2e/npm.sh dataplane/console")
MEDIAMTX = Setup("mediamtx", "e2e/download.sh mediamtx")
# Without micromamba, the tests that need this server are skipped, and the others of their steps run.
S3_SERVER = Setup("s3-server", "! command -v micromamba >/dev/null || e2e/download.sh seaweedfs")
HELM_4 = Setup("helm-4", "! command -v micromamba >/dev/null || e2e/download.sh helm-4")
OPENTOFU = Setup("opentofu", "! command -v micromamba >/dev/null || e2e/download.sh opentofu")
IPROUTE = Setup("iproute", "e2e/packages.sh ip:iproute2")
MODEL_SERVER = Setup("model-server", "e2e/destinations/install-model.sh")
ONNX_RUNTIME = Setup("onnx-runtime", "e2e/download.sh onnx-runtime")
FACES = Setup("faces", "e2e/download.sh faces")
PROMTOOL = Setup("promtool", "e2e/download.sh promtool")
ACTIONLINT = Setup("actionlint", "e2e/download.sh actionlint")
# Only a long run waits for the release build.
RELEASE = Setup(
    "release",
    "rm -rf target/test-release && packaging/release.sh target/test-release"
    + ' $([ -n "${LEAT_TEST_LONG:-}" ] || echo target/debug)',
)
# Each suite gets a new cluster, because the operator's tests fail beside an installed Leat.
CLUSTER = Setup("cluster", "e2e/cluster.sh up", teardown="target/debug/cluster down")
THREE_NODES = Setup("three-nodes", "e2e/cluster.sh up --nodes 3", teardown=CLUSTER.teardown)
CHECKER = Setup("checker", "cd e2e/checker && go build -o ../../target/checker .")
RELEASED = Setup("released", "e2e/released/build.sh 2d267fc8")
RELEASED_REPLICAS = Setup("released-replicas", "e2e/released/build.sh 4373a800")
LAST_RELEASE = Setup("last-release", "e2e/released/build.sh afea42ca")
KIND = Setup("kind", "e2e/cluster.sh up --provider kind", teardown=CLUSTER.teardown)
LAMBDA_EMULATOR = (
    "github.com/aws/aws-lambda-runtime-interface-emulator/cmd/aws-lambda-rie@v0.0.0-20261030222936-bef5c4ba774d"
)

RUST = [COMPILER, JQ, NEXTEST, BUILD]
BASE = [PYTHON, TOOLS, S3_SERVER]
CLIENTS = [*BASE, JAVA, GO_AND_NODE, Setup("clients", "e2e/clients/build.sh")]
SERVERS = [
    *BASE,
    JAVA,
    GO_AND_NODE,
    Setup("servers", "e2e/packages.sh postgresql unzip && e2e/destinations/install.sh"),
    Setup(
        "functions",
        "cd e2e/clients/functions && go build -o target/transform . && mvn -q -B compile dependency:copy-dependencies",
    ),
    Setup("lambda-emulator", f"GOBIN=$PWD/e2e/clients/functions/target go install {LAMBDA_EMULATOR}"),
]
FLINK = [*BASE, JAVA, Setup("flink", "e2e/flink/install.sh")]
NODES = [needs.ROOT, needs.CGROUPS, needs.KUBERNETES]
HISTORIES = [PYTHON, GO_AND_NODE, CHECKER, THREE_NODES]
BROWSER = [CONSOLE_TOOLS, CHROMIUM, Setup("faketime", "e2e/packages.sh faketime")]
VIEWS = [*RUST, *BROWSER, PYTHON, ONNX_RUNTIME, FACES]
DISKS = [*NODES, needs.LOOP_DEVICES]

LIBRARIES = modules("standalone", "clients::sdks", "retries::sdks", "clients::consumers", "tables::references")
OFFLINE = modules("standalone", "tables::offline")
CAMERAS = modules("standalone", "camera")
REAL_MODELS = modules("standalone", "detr")
REAL_FACES = modules("standalone", "real_faces")
BROWSERS = modules("standalone", "browsers")
VIDEO_SDKS = modules("standalone", "video::java")
AWS_CLI = f"(binary_id(e2e::standalone) & {named('^clients::the_aws_cli_')})"
ODD_MEDIA = f"(binary_id(e2e::standalone) & {named('^video::unusual_video_', '^video::cameras_with_faults_')})"
DOWNGRADE = modules("standalone", "packs::downgrade")
RECOVERY_TO_ICEBERG = modules("standalone", "recovery::model::iceberg")
LONG_RECOVERY = named("none_of_2000_sequences_")
IN_CGROUP = modules("standalone", "fairness::cgroup")
STANDALONE = (
    f"(binary_id(e2e::standalone) - {LIBRARIES} - {OFFLINE} - {CAMERAS} - {BROWSERS} - {VIDEO_SDKS} - {AWS_CLI}"
    f" - {ODD_MEDIA} - {DOWNGRADE} - {REAL_MODELS} - {REAL_FACES} - {RECOVERY_TO_ICEBERG} - {LONG_RECOVERY}"
    f" - {IN_CGROUP})"
)
MODEL = modules("delivery", "video::model")
VIDEO_TO_S3 = f"({modules('delivery', 'video')} - {MODEL})"
DELIVERY_SMOKE = modules("delivery", "smoke")
DESTINATIONS = f"(binary_id(e2e::delivery) - {DELIVERY_SMOKE} - {VIDEO_TO_S3} - {MODEL})"
# The tests of crates that keep a processor busy for long.
JQ_LIMITS = f"(package(jq) & {named('^tests::hostile::')})"
FULL_STATUS = f"(binary_id(operator-core::it) & {named('full_(the_)?status', 'not_fit_into_the_status')})"
SIMULATOR_SEEDS = f"(binary_id(simulator::it) & {named('^groups_survive_', '^all_planted_bugs_')})"
CRATES = f"(all() - (package(e2e) & kind(test)) - {JQ_LIMITS} - {FULL_STATUS} - {SIMULATOR_SEEDS})"
CHART = modules("test-cluster", "chart")
OPERATOR = modules("test-cluster", "operator")
SMOKE = modules("kubernetes", "smoke")
CONSOLE = modules("kubernetes", "console")
ALONE = modules("kubernetes", "alone")
PRODUCER_SDK = modules("kubernetes", "video::java")
ON_FLINK = modules("kubernetes", "flink")
LOCAL_FLINK = modules("kubernetes", "flink::local")
FLINK_UPGRADE = modules("kubernetes", "flink::upgrade")
HELM = modules("kubernetes", "helm", "installation")
REPLICATION = modules("kubernetes", "replication")
PLANTED = modules("kubernetes", "replication::planted")
OUTAGES = modules("kubernetes", "replication::outages")
PRODUCTS = modules("kubernetes", "replication::products")
RESTORES = modules("kubernetes", "replication::restores", "replication::deletion")
DISASTER = modules("kubernetes", "replication::disaster", "replication::production")
TIERS = modules("kubernetes", "replication::tiers")
UPGRADE = modules("kubernetes", "replication::upgrade")
CHANGELOG = modules("kubernetes", "replication::last_release")
FAULTS = " - ".join([REPLICATION, PLANTED, PRODUCTS, OUTAGES, RESTORES, DISASTER, TIERS, UPGRADE, CHANGELOG])
PACKAGED = modules("kubernetes", "packaged")
PACKAGED_UPGRADE = modules("kubernetes", "packaged::upgrade")
PODS_WITH_S3 = named(
    "deliveries::",
    "disaster::",
    "production::",
    "last_release::",
    "products::",
    "tiers::",
    "in_warm_storage",
    "default_bucket",
    "with_a_bucket",
    "read_a_delivery_stream",
    "flink::",
)
SIMULATE = 'e2e/simulate.sh --first "$LEAT_TEST_SEED"'
SIMULATIONS = f"{SIMULATE} random_faults random_packing random_tiering --seeds 10000 && {SIMULATE} --seeds 200"


def on_any_cluster(name: str, filterset: str) -> RustTests:
    """Tests that neither inject faults nor connect to pods, so that kind can replace the test cluster."""
    if all(requirement.is_met() for requirement in NODES):
        return RustTests(name, filterset, [PROMTOOL, CLUSTER])
    return RustTests(name, filterset, [PROMTOOL, KIND], [needs.DOCKER, needs.KIND])


def part_of_release(name: str, *requirements: Requirement) -> Script:
    command = f"packaging/test.sh target/test-release {name}"
    return Script(name, command, [*RUST, RELEASE], [needs.MICROMAMBA, *requirements])


CORE = Suite(
    "core",
    "lints, licences, all crates, and each product in a real process and on a real cluster",
    [
        Script("rustfmt", "cargo fmt --check"),
        Script("clippy", "e2e/lint.sh rust", RUST, [needs.NAMED_RUST]),
        Script("without-default-features", "e2e/lint.sh standalone", [COMPILER], [needs.NAMED_RUST], minutes_max=30),
        Script("workflows", "e2e/lint.sh workflows", [ACTIONLINT], [needs.MICROMAMBA]),
        Script("ruff-and-mypy", "e2e/lint.sh python", [PYTHON]),
        Script("console", "dataplane/console/check.sh", [CONSOLE_TOOLS], [needs.NODE]),
        Script("licences", "e2e/deny.sh", [PYTHON]),
        Script("runner", "python3 -m unittest e2e/runner/tests/test_*.py", RUST),
        RustTests("crates", CRATES),
        Script("simulator", SIMULATIONS, [COMPILER], [needs.LONG_RUN], minutes_max=150),
        RustTests("standalone", f"{STANDALONE} | {DELIVERY_SMOKE}", [*BASE, ONNX_RUNTIME]),
        RustTests("fairness", IN_CGROUP, BASE, [needs.ROOT, needs.CGROUPS]),
        # A debug build would take four times as long.
        RustTests("recovery", LONG_RECOVERY, [*BASE, QUICK], [needs.LONG_RUN], programs="quick"),
        on_any_cluster("chart", CHART),
        RustTests("pods", SMOKE, [*BASE, CLUSTER], NODES),
    ],
)
SUITES = [
    CORE,
    Suite(
        "clients",
        "the aws CLI, more SDKs, KCL, KPL, Flink's connector, OpenTofu, DynamoDB Local, and a soak test",
        [
            RustTests("aws-cli", AWS_CLI, BASE),
            RustTests("libraries", LIBRARIES, [*CLIENTS, CHECKER]),
            RustTests("offline", OFFLINE, [*CLIENTS, OPENTOFU, IPROUTE], [needs.ROOT], threads=1),
            Script("soak", "e2e/.venv/bin/python e2e/soak.py 45 target/debug/leat", [*RUST, PYTHON]),
        ],
    ),
    Suite(
        "delivery",
        "every destination and tiered storage, with kills and faults, and the limits of jq",
        [
            RustTests("destinations", f"{DESTINATIONS} | {RECOVERY_TO_ICEBERG}", SERVERS),
            RustTests("jq", JQ_LIMITS),
        ],
    ),
    Suite(
        "video",
        "unusual media, warm storage, cameras, browsers, the video SDKs for Java, and real models",
        [
            RustTests("media", f"{ODD_MEDIA} | {VIDEO_TO_S3}", BASE),
            RustTests("cameras", CAMERAS, [*BASE, MEDIAMTX], [needs.MICROMAMBA]),
            RustTests("browsers", BROWSERS, [*CLIENTS, CHROMIUM], [needs.CHROMIUM]),
            RustTests("java", VIDEO_SDKS, CLIENTS),
            RustTests("model", f"{MODEL} | {REAL_MODELS}", [*BASE, MEDIAMTX, ONNX_RUNTIME, MODEL_SERVER], threads=1),
            RustTests("faces", REAL_FACES, [*CLIENTS, MEDIAMTX, ONNX_RUNTIME, MODEL_SERVER, FACES], threads=1),
        ],
    ),
    Suite(
        "console",
        "every view in Chromium, and the sign-in at a gateway",
        [
            Script("views", "npm --prefix dataplane/console test", VIEWS, [needs.NODE, needs.CHROMIUM]),
            RustTests("gateway", CONSOLE, [*BROWSER, CLUSTER], [needs.NODE, needs.CHROMIUM, *NODES]),
        ],
    ),
    Suite(
        "kubernetes",
        "scaling, upgrades, permissions, and faults of pods, nodes and the API server",
        [
            Script("killed-cluster", "e2e/kubernetes/test-replacement.sh", [*RUST, CLUSTER], [needs.LONG_RUN, *NODES]),
            RustTests("status", FULL_STATUS),
            on_any_cluster("operator", OPERATOR),
            RustTests("nodes", f"binary_id(e2e::test-cluster) - {CHART} - {OPERATOR}", [CLUSTER], NODES),
            RustTests(
                "pods",
                f"binary_id(e2e::kubernetes) - {SMOKE} - {ALONE} - {PRODUCER_SDK} - {REPLICATION} - {CONSOLE}"
                f" - {PACKAGED}",
                [*BASE, JAVA, WEB_IDENTITY, ONNX_RUNTIME, FACES, CLUSTER],
                NODES,
            ),
            RustTests("producer", PRODUCER_SDK, [*CLIENTS, CLUSTER], [needs.LONG_RUN, *NODES]),
            RustTests("outages", f"{ALONE} - {ON_FLINK}", [*BASE, HELM_4, CLUSTER], NODES, threads=1),
        ],
    ),
    Suite(
        "replication",
        "faults of replicas in the simulator and on three nodes, with a check of the histories",
        [
            RustTests("seeds", SIMULATOR_SEEDS),
            RustTests("faults", FAULTS, HISTORIES, DISKS),
            RustTests("planted", PLANTED, HISTORIES, DISKS),
            RustTests("products", PRODUCTS, [*CLIENTS, THREE_NODES], DISKS),
            RustTests("outages", OUTAGES, [*BASE, THREE_NODES], DISKS, threads=1),
            RustTests("restores", RESTORES, [*CLIENTS, THREE_NODES], DISKS),
            RustTests("disaster", DISASTER, [*CLIENTS, THREE_NODES], DISKS, threads=1),
            RustTests("tiers", TIERS, [*BASE, THREE_NODES], DISKS),
            RustTests("upgrade", UPGRADE, [*BASE, RELEASED, THREE_NODES], [needs.LONG_RUN, *NODES]),
            RustTests("changelog", CHANGELOG, [*BASE, LAST_RELEASE, THREE_NODES], [needs.LONG_RUN, *NODES]),
        ],
    ),
    Suite(
        "flink",
        "results of SQL compared with Apache Flink's, and applications in Flink's pods",
        [
            RustTests("local", LOCAL_FLINK, FLINK),
            RustTests("pods", f"{ON_FLINK} - {LOCAL_FLINK} - {FLINK_UPGRADE}", [*FLINK, CLUSTER], NODES, threads=1),
            RustTests("upgrade", FLINK_UPGRADE, [*FLINK, LAST_RELEASE, CLUSTER], [needs.LONG_RUN, *NODES]),
        ],
    ),
    Suite(
        "packaging",
        "the files of a release: programs, wheel, Debian package, image and chart",
        [
            part_of_release("program"),
            part_of_release("old-glibc", needs.LONG_RUN),
            part_of_release("wheel"),
            part_of_release("debian", needs.ROOT),
            part_of_release("image", needs.ROOT),
            RustTests("chart", f"{PACKAGED} - {PACKAGED_UPGRADE}", [RELEASE, THREE_NODES], [needs.MICROMAMBA, *NODES]),
            RustTests(
                "upgrade",
                PACKAGED_UPGRADE,
                [PYTHON, RELEASE, RELEASED_REPLICAS, HELM_4, THREE_NODES],
                [needs.LONG_RUN, needs.MICROMAMBA, *NODES],
            ),
            RustTests("downgrade", DOWNGRADE, [RELEASED_REPLICAS], [needs.LONG_RUN]),
            Script("cargo", "packaging/test-cargo-install.sh", [COMPILER, PYTHON], [needs.LONG_RUN], minutes_max=90),
        ],
    ),
    Suite(
        "fuzz",
        "the parsers of requests, logs and media",
        [Script("targets", "dataplane/fuzz/test.sh", [COMPILER, PYTHON], minutes_max=60)],
    ),
]

# Requirements of single tests, in addition to those of their steps.
TEST_REQUIREMENTS = {
    needs.LONG_RUN: (
        modules("kubernetes", "flink::tables", "installation::releases") + f" | {named('the_same_after_packing')}"
    ),
    needs.MICROMAMBA: (
        f"binary_id(e2e::delivery) | (binary_id(e2e::kubernetes) & {PODS_WITH_S3} - {LOCAL_FLINK}) | {HELM}"
        f" | {named('opentofu_')} | {RECOVERY_TO_ICEBERG}"
    ),
    needs.FUSE: named("crash::a_power_cut", "crash::acknowledging_before_fdatasync", "packs::.*power_cut"),
    needs.IO_URING: named(
        "_on_io_uring",
        "io_uring_conforms",
        "without_o_direct_conforms",
        "process::health_and_metrics",
        "process::a_clean_stop",
    ),
    # These tests fill a disk.
    needs.ROOT: named(
        "packs::packing_on_a_full_disk",
        "faults::own_disk::",
        "faults::(buckets|tables)::.*_to_(s3|google|iceberg)",
        "20_times_its_disk",
    ),
    needs.external_files("../shared/cases/jq"): named("those_of_the_installed_jq"),
    needs.JQ_1_6: named("those_of_the_installed_jq"),
}
