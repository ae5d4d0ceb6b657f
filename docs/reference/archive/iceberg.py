"""Registers files of the archive in an Iceberg table. Set the files and the name of your catalog."""

import pyarrow.parquet as pq
from pyiceberg.catalog import load_catalog

files = ["archive/dt=2026-11-30/delivery-summaries.parquet"]    # new files, also s3://…
catalog = load_catalog("books")
if not catalog.table_exists("delivery.summaries"):
    catalog.create_table("delivery.summaries", pq.read_schema(files[0]).remove_metadata())
table = catalog.load_table("delivery.summaries")
for file in files:    # newer releases, named attributes and arrivals add columns
    with table.update_schema() as update:
        update.union_by_name(pq.read_schema(file).remove_metadata())
table.add_files(files)
