"""Prints the objects that DETR's own code finds in pictures, as JSON. Edges are in percent of the picture.

detr_boxes.py WEIGHTS_FOLDER PICTURE...
"""

import json
import sys

import torch  # type: ignore[import-not-found]
from PIL import Image  # type: ignore[import-not-found]
from transformers import DetrForObjectDetection, DetrImageProcessor  # type: ignore[import-not-found]


def main() -> None:
    weights, *files = sys.argv[1:]
    processor, model = DetrImageProcessor.from_pretrained(weights), DetrForObjectDetection.from_pretrained(weights)
    pictures = []
    for file in files:
        with torch.inference_mode():
            outputs = model(**processor(Image.open(file), return_tensors="pt"))
        [found] = processor.post_process_object_detection(outputs, 0.5, [(100, 100)])
        objects = zip(found["labels"].tolist(), found["scores"].tolist(), found["boxes"].tolist(), strict=True)
        pictures.append([(model.config.id2label[label], 100 * score, edges) for label, score, edges in objects])
    print(json.dumps(pictures))


if __name__ == "__main__":
    main()
