"""Exports DETR to ONNX, with the names that Hugging Face's exporter gives to its inputs and outputs.

export_detr.py WEIGHTS_FOLDER MODEL_FOLDER
"""

import shutil
import sys
from pathlib import Path

import torch  # type: ignore[import-not-found]
from transformers import DetrForObjectDetection  # type: ignore[import-not-found]


def main() -> None:
    weights, folder = map(Path, sys.argv[1:])
    folder.mkdir(parents=True, exist_ok=True)
    for name in ["config.json", "preprocessor_config.json"]:
        shutil.copy(weights / name, folder)
    model = DetrForObjectDetection.from_pretrained(weights, attn_implementation="eager").eval()
    torch.onnx.export(
        model,
        (torch.zeros(1, 3, 384, 512), torch.ones(1, 384, 512, dtype=torch.int64)),
        folder / "model.part",
        input_names=["pixel_values", "pixel_mask"],
        output_names=["logits", "pred_boxes"],
        dynamic_axes={"pixel_values": {2: "height", 3: "width"}, "pixel_mask": {1: "height", 2: "width"}},
        dynamo=False,
    )
    (folder / "model.part").rename(folder / "model.onnx")


if __name__ == "__main__":
    main()
