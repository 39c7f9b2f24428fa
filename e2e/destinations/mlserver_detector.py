"""The runtime with which MLServer runs a detector in the format ONNX."""

import numpy
import onnxruntime
from mlserver import MLModel
from mlserver.codecs import NumpyCodec
from mlserver.types import InferenceRequest, InferenceResponse


class Detector(MLModel):
    async def load(self) -> bool:
        options = onnxruntime.SessionOptions()
        options.intra_op_num_threads = 1
        self.session = onnxruntime.InferenceSession(self.settings.parameters.uri, options)
        return True

    async def predict(self, payload: InferenceRequest) -> InferenceResponse:
        [expected], [given] = self.session.get_inputs(), payload.inputs
        # The model takes one picture at a time.
        rows = numpy.concatenate([self.session.run(None, {expected.name: picture[None]})[0] for picture in NumpyCodec.decode_input(given)])
        return InferenceResponse(model_name=self.name, id=payload.id, outputs=[NumpyCodec.encode_output("objects", rows)])
