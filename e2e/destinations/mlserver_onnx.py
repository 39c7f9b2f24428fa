"""The runtime with which MLServer runs an ONNX file."""

import os

os.environ["ORT_DISABLE_TELEMETRY"] = "1"

import onnxruntime  # type: ignore[import-not-found]
from mlserver import MLModel  # type: ignore[import-not-found]
from mlserver.codecs import NumpyCodec  # type: ignore[import-not-found]
from mlserver.types import InferenceRequest, InferenceResponse, MetadataTensor  # type: ignore[import-not-found]


class Onnx(MLModel):  # type: ignore[misc]
    async def load(self) -> bool:
        self.session = onnxruntime.InferenceSession(self.settings.parameters.uri)
        self.inputs, self.outputs = (
            [MetadataTensor(name=it.name, datatype="FP32", shape=it.shape) for it in tensors]
            for tensors in (self.session.get_inputs(), self.session.get_outputs())
        )
        return True

    async def predict(self, payload: InferenceRequest) -> InferenceResponse:
        names = [it.name for it in payload.outputs]
        tensors = self.session.run(names, {it.name: NumpyCodec.decode_input(it) for it in payload.inputs})
        outputs = [NumpyCodec.encode_output(name, it) for name, it in zip(names, tensors, strict=True)]
        return InferenceResponse(model_name=self.name, id=payload.id, outputs=outputs)
