"""Runs small ONNX models in Leat: from a hub and from files, and such that are damaged, huge or killed.

video_models.py ENDPOINT LEAT SERVER_PID DATA_DIR
"""

import base64
import contextlib
import os
import signal
import subprocess
import sys
import tempfile
import time
from pathlib import Path
from threading import Thread

from e2e.clients.video.detector_site import Site, camera, encode, wait
from e2e.clients.video.model_hub import hub
from e2e.clients.video.small_models import model
from e2e.clients.video.video_analysis import put_media

DARK = ["-f", "lavfi", "-i", "color=c=0x202830:size=320x180,noise=alls=6:allf=t"]
# From the third second on, a white rectangle crosses the picture.
CROSSING = ["-f", "lavfi", "-i", "color=c=white:size=40x60", "-filter_complex", "overlay=x='(t-2)*80-40':y=100"]
SECONDS, PICTURES = 6, 12


def check_alert(site: Site, name: str) -> None:
    [alert] = wait("an alert", lambda: [it for it in site.records(name) if "alert" in it])
    assert alert["message"] == "visitor: 1 person", alert
    assert alert["link"].startswith(f"{site.endpoint}/console/#/video/{name}?at=20"), alert["link"]
    assert list(alert["objects"][0]["box"].values()) == [25, 25, 50, 50], alert["objects"]
    decode = ["ffmpeg", "-v", "error", "-i", "-", "-pix_fmt", "rgb24", "-f", "rawvideo", "-"]
    pixels = subprocess.check_output(decode, input=base64.b64decode(alert["picture"]))
    on_box, within = (pixels[3 * (60 * 320 + column) :][:3] for column in (80, 160))
    assert min(on_box[:2]) > 150 and on_box[2] < 100 and max(within) < 100, (list(on_box), list(within))


def check_pull(site: Site, data_dir: Path, endpoint: str) -> None:
    def pull(repository: str) -> subprocess.CompletedProcess[str]:
        resources = camera("any", {"huggingFace": {"repository": repository, "endpoint": endpoint}})
        return site.run("pull", "--data-dir", str(data_dir), resources=resources)

    refused = pull("owner/damaged")
    assert refused.returncode == 1 and "differs from the size or the checksum" in refused.stderr, refused
    assert not list((data_dir / "models").iterdir())
    first, second = pull("owner/small"), pull("owner/small")
    assert "Downloading owner/small" in first.stderr and not second.stderr, (first, second)
    file = Path(first.stdout.split()[-1])
    file.write_bytes(b"damaged on the disk")
    assert pull("owner/small").stdout == first.stdout and file.read_bytes() == model()


def check_faults(site: Site, files: Path, moving: bytes) -> None:
    (files / "damaged.onnx").write_bytes(model()[:100])
    (files / "greedy.onnx").write_bytes(model(copies=1 << 20))
    with (files / "huge.onnx").open("wb") as huge:
        huge.truncate(5 << 30)
    (files / "misspelt.onnx").write_bytes(model())
    errors = {
        "damaged": "damaged.onnx: the file is damaged",
        "greedy": "greedy.onnx: the model has failed",
        "huge": "huge.onnx: the file has 5120 MiB",
        "missing": "missing.onnx: the file cannot be read",
        "misspelt": 'model.classes: the model has no class "people"; it has person',
    }
    for name in errors:
        site.apply(camera(name, {"path": f"{name}.onnx", "classes": ["people" if name == "misspelt" else "person"]}))
    for name, error in errors.items():
        found = wait(f"the error of {name}", lambda name=name: site.status(name)["ErrorMessage"])
        assert error in found, found
        assert put_media(site.endpoint, moving, time.time(), name) == SECONDS // 2
    # The detector has lost nothing while it waited.
    (files / "damaged.onnx").write_bytes(model())
    check_alert(site, "damaged")
    outside = site.run("apply", "--endpoint", site.endpoint, resources=camera("outside", {"path": "../lock"}))
    assert "model.path: ../lock is outside of" in outside.stderr, outside


def model_processes(server: str) -> list[Path]:
    found = []
    for process in Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError):
            if (
                f"PPid:\t{server}\n" in (process / "status").read_text()
                and "infer" in (process / "cmdline").read_text()
            ):
                found.append(process)
    return found


def main(endpoint: str, program: str, server: str, data_dir: str) -> None:
    site, files = Site(endpoint, program), Path(data_dir, "files")
    still, moving = encode(*DARK, "-t", str(SECONDS)), encode(*DARK, *CROSSING, "-t", str(SECONDS))
    with tempfile.TemporaryDirectory() as folder:
        Path(folder, "model.onnx").write_bytes(model())
        mirror = hub("127.0.0.1", 0, Path(folder))
        Thread(target=mirror.serve_forever, daemon=True).start()
        address = f"http://127.0.0.1:{mirror.server_port}"
        check_pull(site, Path(data_dir), address)
        # The server downloads this model itself.
        settings = {"huggingFace": {"repository": "owner/other", "endpoint": address}, "threads": 2}
        site.apply([*camera("still", settings), *camera("gate", settings)])
        put_media(endpoint, still, time.time(), "still")
        assert site.wait_for_pictures("still", PICTURES) == {"still": PICTURES}
        mirror.shutdown()

    put_media(endpoint, still, time.time() - 60, "gate")
    site.wait_for_pictures("gate", PICTURES)
    [shared] = model_processes(server)
    threads = [(it / "status").read_text() for it in (shared / "task").iterdir()]
    assert len(threads) == 3 and all("Seccomp:\t2" in status for status in threads), threads
    os.kill(int(shared.name), signal.SIGKILL)
    put_media(endpoint, moving, time.time(), "gate")
    check_alert(site, "gate")
    assert "skipped" not in site.wait_for_pictures("gate", 2 * PICTURES)

    files.mkdir(exist_ok=True)
    (files / "good.onnx").write_bytes(model())
    silent = camera("silent", {"path": "good.onnx"})
    silent[1]["spec"]["alerts"][0]["classes"] = ["people"]
    site.apply(silent)
    put_media(endpoint, still, time.time(), "silent")
    site.wait_for_pictures("silent", PICTURES)
    check_faults(site, files, moving)


if __name__ == "__main__":
    main(*sys.argv[1:])
