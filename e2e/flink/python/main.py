"""An application in Python as people write them for AWS's managed Flink: it copies views, with their pages in upper case."""

import json
from pathlib import Path

from pyflink.table import EnvironmentSettings, TableEnvironment

from pages import UPPER_CASE


def main() -> None:
    listed = json.loads(Path("/etc/flink/application_properties.json").read_text())
    groups = {group["PropertyGroupId"]: group["PropertyMap"] for group in listed}
    tables = TableEnvironment.create(EnvironmentSettings.in_streaming_mode())
    # The whole group goes to the connector, so it also gets the endpoint that Leat has added.
    for table, group in [("page_views", "Input"), ("results", "Output")]:
        options = ", ".join(f"'{key}' = '{value}'" for key, value in groups[group].items())
        tables.execute_sql(f"CREATE TABLE {table} (page STRING) WITH ('connector' = 'kinesis', 'format' = 'json', {options})")
    tables.execute_sql(f"INSERT INTO results SELECT {UPPER_CASE} FROM page_views")


if __name__ == "__main__":
    main()
