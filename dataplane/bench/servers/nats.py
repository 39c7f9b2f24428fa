"""NATS JetStream with streams in files."""

import json
from pathlib import Path

from .harness import DATA, WORK, Command, Load, Result, free_ports, go_client, measure, run, running

VERSION = "2.15.3"
PROGRAM = WORK / f"nats-{VERSION}/nats-server"


def configure(node: int, port: int, routes: list[int], flushes: bool) -> Path:
    settings: dict[str, object] = {
        "server_name": f"node-{node}",
        "listen": f"127.0.0.1:{port}",
        "jetstream": {"store_dir": str(DATA / f"node-{node}")} | ({"sync_interval": "always"} if flushes else {}),
    }
    if len(routes) > 1:
        others = [f"nats://127.0.0.1:{route}" for route in routes]
        settings["cluster"] = {"name": "bench", "listen": f"127.0.0.1:{routes[node]}", "routes": others}
    file = DATA / f"node-{node}.conf"
    file.write_text(json.dumps(settings, indent=2))
    return file


def nats(load: Load, copies: int, flushes: bool) -> Result:
    if not PROGRAM.exists():
        run("env", f"GOBIN={PROGRAM.parent}", "go", "install", f"github.com/nats-io/nats-server/v2@v{VERSION}")
    ports = free_ports(2 * copies)
    servers, routes = ports[:copies], ports[copies:]
    write = go_client("nats", servers[0], copies, load.shape)
    commands: dict[int, Command] = {
        port: [PROGRAM, "--config", configure(node, port, routes, flushes)] for node, port in enumerate(servers)
    }
    with running(commands) as processes:
        return measure(processes, load, write)
