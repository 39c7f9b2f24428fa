variable "size" {
  type = number
}

data "aws_caller_identity" "current" {}

locals {
  role = "arn:aws:iam::${data.aws_caller_identity.current.account_id}:role/firehose"
}

resource "aws_kinesis_stream" "orders" {
  name        = "orders"
  shard_count = var.size
  tags        = { size = var.size }
}

resource "aws_dynamodb_table" "leases" {
  name         = "OrderCounter"
  billing_mode = "PAY_PER_REQUEST"
  hash_key     = "leaseKey"
  tags         = { size = var.size }

  attribute {
    name = "leaseKey"
    type = "S"
  }
  attribute {
    name = "leaseOwner"
    type = "S"
  }
  global_secondary_index {
    name            = "LeaseOwnerToLeaseKeyIndex"
    hash_key        = "leaseOwner"
    range_key       = "leaseKey"
    projection_type = "KEYS_ONLY"
  }
}

resource "aws_dynamodb_table" "checkpoints" {
  name           = "checkpoints"
  read_capacity  = 5 * var.size
  write_capacity = 5
  hash_key       = "id"

  attribute {
    name = "id"
    type = "N"
  }
  ttl {
    attribute_name = "expires"
    enabled        = true
  }
  server_side_encryption {
    enabled = true
  }
}

resource "aws_kinesis_firehose_delivery_stream" "archive" {
  name        = "archive"
  destination = "extended_s3"

  kinesis_source_configuration {
    kinesis_stream_arn = aws_kinesis_stream.orders.arn
    role_arn           = local.role
  }
  extended_s3_configuration {
    bucket_arn     = "arn:aws:s3:::lake"
    role_arn       = local.role
    buffering_size = 5 * var.size
  }
}

resource "aws_lambda_event_source_mapping" "ship" {
  function_name               = "ship"
  event_source_arn            = aws_kinesis_stream.orders.arn
  starting_position           = "AT_TIMESTAMP"
  starting_position_timestamp = "2026-01-01T00:00:00Z"
  enabled                     = var.size == 1
  parallelization_factor      = var.size
  maximum_retry_attempts      = var.size
  tags                        = { "size ${var.size}" = "yes" }

  # The second run removes the settings below.
  batch_size                     = var.size == 1 ? 10 : null
  bisect_batch_on_function_error = var.size == 1 ? true : null
  function_response_types        = var.size == 1 ? ["ReportBatchItemFailures"] : null
  tumbling_window_in_seconds     = var.size == 1 ? 60 : null

  dynamic "filter_criteria" {
    for_each = range(2 - var.size)
    content {
      filter { pattern = jsonencode({ data = { total = [{ numeric = [">", 0] }] } }) }
    }
  }
  dynamic "destination_config" {
    for_each = range(2 - var.size)
    content {
      on_failure { destination_arn = "arn:aws:s3:::lake" }
    }
  }
  dynamic "metrics_config" {
    for_each = range(2 - var.size)
    content { metrics = ["EventCount"] }
  }
}
