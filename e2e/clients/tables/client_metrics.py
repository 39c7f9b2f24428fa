"""Sends PutMetricData in each of its protocols, and finds the values in /metrics."""

import os
import urllib.request

import botocore.session
from botocore.client import BaseClient
from botocore.exceptions import ClientError

DATA = [
    {"Value": 1.5},
    {"Values": [2, 4], "Counts": [1, 2]},
    {"StatisticValues": {"SampleCount": 4, "Sum": 8.5, "Minimum": 0.5, "Maximum": 5}},
]
DIMENSIONS = [{"Name": "ShardId", "Value": 'a"} 1\nup{b="\\'}, {"Name": 'x="', "Value": "é&<"}]
LABELS = r'metric="Lag.Time",unit="None",dimension_ShardId="a\"} 1\nup{b=\"\\",dimension_x_3d_22="é&<"'


def client(protocol: str) -> BaseClient:
    session = botocore.session.get_session()
    model = session.get_component("data_loader").load_service_model("cloudwatch", "service-2", api_version=None)
    model["metadata"].update(protocol=protocol, protocols=[protocol])
    cloudwatch = session.create_client("cloudwatch")
    assert cloudwatch.meta.service_model.resolved_protocol == protocol
    return cloudwatch


def error_of(cloudwatch: BaseClient, operation: str, **members: object) -> str:
    try:
        getattr(cloudwatch, operation)(**members)
    except ClientError as error:
        return str(error)
    return ""


for protocol in ("query", "json", "smithy-rpc-v2-cbor"):
    cloudwatch = client(protocol)
    data = [{"MetricName": "Lag.Time", "Dimensions": DIMENSIONS, "Timestamp": 1.8e9, **datum} for datum in DATA]
    # The SDK compresses the large request.
    for copies in (99, 1):
        cloudwatch.put_metric_data(Namespace=protocol, MetricData=data * copies)
    for wrong in ({}, {"Values": [1e308, 1e308]}, {"Values": [1], "Counts": [1, 2]}):
        error = error_of(
            cloudwatch, "put_metric_data", Namespace=protocol, MetricData=[*data, {"MetricName": "m", **wrong}]
        )
        assert "(InvalidParameterValue)" in error and "MetricData.member.4" in error, (protocol, error)
    assert "does not serve 'ListMetrics'" in error_of(cloudwatch, "list_metrics")

    metrics = urllib.request.urlopen(f"{os.environ['AWS_ENDPOINT_URL_CLOUDWATCH']}/metrics").read().decode()
    wanted = {"values_total": 2000.0, "samples_total": 800.0, "average": 2.5, "minimum": 0.5, "maximum": 5.0}
    for name, value in wanted.items():
        line = f'leat_client_metric_{name}{{account="000000000000",metric_namespace="{protocol}",{LABELS}}} {value}'
        assert line in metrics.splitlines(), (line, metrics)
