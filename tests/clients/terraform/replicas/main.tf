# A global table, managed through the endpoint of one region. -var step=1 creates it, and step 2 changes it.
terraform {
  required_providers {
    aws = { source = "hashicorp/aws" }
  }
}

variable "endpoint" {
  type = string
}

variable "step" {
  type = number
}

provider "aws" {
  region                      = "us-east-1"
  skip_credentials_validation = true
  skip_metadata_api_check     = true
  skip_requesting_account_id  = true
  endpoints {
    dynamodb = var.endpoint
  }
}

resource "aws_dynamodb_table" "carts" {
  name             = "tf-carts"
  billing_mode     = "PAY_PER_REQUEST"
  hash_key         = "id"
  stream_enabled   = true
  stream_view_type = "NEW_AND_OLD_IMAGES"
  tags             = { step = var.step }

  attribute {
    name = "id"
    type = "S"
  }

  ttl {
    enabled        = var.step > 1
    attribute_name = var.step > 1 ? "until" : ""
  }

  replica {
    region_name            = "eu-west-1"
    point_in_time_recovery = var.step == 1
    propagate_tags         = true
  }

  replica {
    region_name = "ap-south-1"
  }
}
