"""Enrols and searches real faces with the default models, for which the server has a mirror.

video_faces.py ENDPOINT STEP LEAT PHOTOS [ARGUMENT]
"""

import json
import subprocess
import sys
import time
from pathlib import Path
from typing import Any

from moto.server import ThreadedMotoServer

from e2e.clients.video.detector_site import Site, camera, encode, encode_photo, resource, wait
from e2e.clients.video.small_models import model
from e2e.clients.video.video_analysis import put_media
from e2e.clients.video.video_cases import Server
from e2e.clients.video.video_collections import processor_settings, refused

NAME, SECONDS = "Grace_Hopper", 6


def footage(photo: Path, more: str = "null") -> bytes:
    """The person of the photo sways in the middle of the picture, where the small model sees a person."""
    scene = f"crop=iw:1.2*iw:0:0,scale=200:240,pad=840:360:(ow-iw)/2:60:white,crop=640:360:'100+20*sin(3*t)':0,{more}"
    return encode("-loop", "1", "-framerate", "10", "-t", str(SECONDS), "-i", str(photo), "-vf", scene)


class Faces:
    def __init__(self, endpoint: str, program: str, photos: str) -> None:
        self.site, self.server, self.photos = Site(endpoint, program), Server(endpoint), Path(photos)
        self.api = self.server.client("rekognition")

    def image(self, name: str) -> dict[str, Any]:
        return {"CollectionId": "staff", "Image": {"Bytes": (self.photos / f"{name}.jpg").read_bytes()}}

    def names(self, photo: str) -> list[str]:
        matches = self.api.search_faces_by_image(**self.image(photo))["FaceMatches"]
        return [it["Face"]["ExternalImageId"] for it in matches]

    def enrol(self) -> None:
        self.api.create_collection(CollectionId="staff")
        [record] = self.api.index_faces(**self.image("staff"), ExternalImageId=NAME)["FaceRecords"]
        pose = record["FaceDetail"]["Pose"]
        assert all(abs(degrees) < 20 for degrees in pose.values()), pose
        again = self.api.index_faces(**self.image("staff"), ExternalImageId=NAME)["FaceRecords"]
        assert [it["Face"] for it in again] == self.api.list_faces(CollectionId="staff")["Faces"] == [record["Face"]]

    def photos_are_searched(self) -> None:
        assert (self.names("staff-again"), self.names("stranger")) == ([NAME], [])
        [again] = self.api.index_faces(**self.image("staff-again"), MaxFaces=1)["FaceRecords"]
        [first] = self.api.search_faces(CollectionId="staff", FaceId=again["Face"]["FaceId"])["FaceMatches"]
        assert first["Face"]["ExternalImageId"] == NAME
        self.api.delete_faces(CollectionId="staff", FaceIds=[again["Face"]["FaceId"]])
        stranger = ["-i", str(self.photos / "stranger.jpg")]
        turned = [(f"crop=iw:iw:0:0,scale=400:400,{turn}", "EXTREME_POSE") for turn in ("vflip", "transpose")]
        for change, reason in [
            *turned,
            ("scale=-2:100", "SMALL_BOUNDING_BOX"),
            ("scale=-2:400,gblur=sigma=6", "LOW_SHARPNESS"),
        ]:
            indexed = self.api.index_faces(
                CollectionId="staff", Image={"Bytes": encode_photo(*stranger, "-vf", change)}
            )
            assert not indexed["FaceRecords"] and reason in indexed["UnindexedFaces"][0]["Reasons"], indexed
        empty = {"Bytes": encode_photo("-f", "lavfi", "-i", "testsrc")}
        refused(
            "InvalidParameterException: no faces", self.api.search_faces_by_image, CollectionId="staff", Image=empty
        )

    def check_alert(self, name: str, detector: dict[str, Any], media: bytes, message: str) -> None:
        """The alert selects all results."""
        resources = camera(name, {})
        spec = resources[1]["spec"]
        spec["detectors"] = [{"name": "eye", "stream": {"name": name}, **detector}]
        if "faces" in detector:
            spec["alerts"][0]["faces"] = ["Known", "Stranger", "NoUsableFace"]
        self.site.apply(resources)
        put_media(self.site.endpoint, media, time.time(), name)
        self.site.wait_for_pictures(name, 2 * SECONDS)
        found = wait("an alert", lambda: [it for it in self.site.records(name) if "alert" in it])
        messages = [it["message"] for it in found if "picture" in it or name == "late"]
        assert messages == [f"visitor: {message}"], messages

    def detectors(self, data_dir: str) -> None:
        Path(data_dir, "files").mkdir(exist_ok=True)
        Path(data_dir, "files/person.onnx").write_bytes(model())
        staff, stranger = footage(self.photos / "staff-again.jpg"), footage(self.photos / "stranger.jpg")
        people = {"model": {"path": "person.onnx", "always": True}, "faces": {"collection": "staff"}}
        self.check_alert("known", people, staff, NAME)
        self.check_alert("stranger", people, stranger, "1 stranger")
        # The video ends before the third vote.
        late = footage(self.photos / "stranger.jpg", "drawbox=t=fill:c=black:enable='lt(t,5)'")
        self.check_alert("late", {"faces": {"collection": "staff", "always": True}}, late, "1 stranger")
        blurred = footage(self.photos / "staff-again.jpg", "gblur=sigma=5")
        self.check_alert("blurred", people, blurred, "1 person without a usable face")
        # Leat itself stands in for the search of Amazon Rekognition, and moto for its labels.
        amazon = {"region": "eu-west-1", "endpoint": self.site.endpoint}
        searched = {"faces": {"collection": "staff", "rekognition": amazon, "always": True}}
        self.check_alert("amazon", searched, staff, NAME)
        moto = ThreadedMotoServer("127.0.0.1", 0, verbose=False)
        moto.start()
        amazon["endpoint"] = f"http://127.0.0.1:{moto.get_host_and_port()[1]}"
        labels = {"detectLabels": {"rekognition": amazon, "classes": ["mobile phone"], "always": True}}
        self.check_alert("labels", labels, staff, "1 mobile phone")

    def processor(self, java_folder: str) -> None:
        self.api.create_stream_processor(**processor_settings(self.server, "door", "staff"))
        staff, stranger = footage(self.photos / "staff-again.jpg"), footage(self.photos / "stranger.jpg")
        # The video from before the start gets no records.
        put_media(self.site.endpoint, stranger, time.time(), "door")
        self.api.start_stream_processor(Name="door")
        wait("the start", lambda: self.api.describe_stream_processor(Name="door")["Status"] == "RUNNING")
        for count, media in enumerate([staff, stranger, staff], 1):
            if count == 3:
                [face] = self.api.list_faces(CollectionId="staff")["Faces"]
                assert self.api.delete_faces(CollectionId="staff", FaceIds=[face["FaceId"]])["DeletedFaces"]
            put_media(self.site.endpoint, media, time.time() + 10 * count, "door")
            wait("the records", lambda count=count: len(self.site.records("door")) == count * 2 * SECONDS)
        java = ["java", "-XX:TieredStopAtLevel=1", "-cp", "target/classes:target/dependency/*", "Faces"]
        read = subprocess.check_output([*java, self.site.endpoint, "door"], cwd=java_folder, text=True).splitlines()
        assert read == [f"face [{NAME}]"] * 2 * SECONDS + ["face []"] * 4 * SECONDS, read

    def model_server(self, url: str) -> None:
        def use(spec: dict[str, Any]) -> None:
            self.site.apply([resource("FaceCollection", "staff", spec)])

        people = {"url": url, "model": "people", "labels": ["person"], "output": {"format": "Rows"}}
        detector = {"openInference": people, "faces": {"collection": "staff"}}
        self.check_alert("served", detector, footage(self.photos / "staff-again.jpg"), NAME)
        served = {field: {"openInference": {"url": url, "model": field}} for field in ("detection", "recognition")}
        use(served)
        assert (self.names("staff-again"), self.names("stranger")) == ([NAME], [])
        use({"recognition": {"input": {"values": "MinusOneToOne"}}})
        refused("ResourceNotReadyException: another model", self.api.search_faces_by_image, **self.image("staff"))
        use({"detection": served["recognition"]})
        refused("ResourceNotReadyException: no output cls_8", self.api.index_faces, **self.image("staff"))

    def storage(self, data_dir: str) -> None:
        files = [it for it in Path(data_dir).rglob("*") if it.is_file()]
        assert not [it for it in files if NAME.encode() in it.read_bytes() or b"JFIF" in it.read_bytes()[:20]]
        [file] = Path(data_dir, "face-collections").iterdir()
        assert json.loads(file.read_text())["faces"]["count"] == 1 and file.stat().st_size < 1000
        [face] = self.api.list_faces(CollectionId="staff")["Faces"]
        self.api.delete_faces(CollectionId="staff", FaceIds=[face["FaceId"]])
        assert json.loads(file.read_text())["faces"] is None and not self.names("staff")
        self.api.delete_collection(CollectionId="staff")
        assert not list(file.parent.iterdir())


if __name__ == "__main__":
    endpoint, step, program, photos, *arguments = sys.argv[1:]
    getattr(Faces(endpoint, program, photos), step)(*arguments)
