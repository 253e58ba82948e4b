# Identities, policies and encrypted tables, as a production template declares them. Only the endpoints are specific to
# Tercet. -var step=1 creates the resources, and step 2 changes them.
terraform {
  required_providers {
    aws = { source = "hashicorp/aws" }
  }
}

variable "endpoint" {
  type = string
}

variable "step" {
  type    = number
  default = 1
}

provider "aws" {
  region = "us-east-1"
  endpoints {
    dynamodb = var.endpoint
    iam      = var.endpoint
    sts      = var.endpoint
    kms      = var.endpoint
  }
  default_tags {
    tags = var.step == 1 ? { team = "sales", stage = "test" } : { team = "billing" }
  }
}

data "aws_caller_identity" "current" {}

data "aws_iam_policy" "boundary" {
  name = "PowerUserAccess"
}

resource "aws_dynamodb_table" "invoices" {
  name         = "tf-invoices"
  billing_mode = "PAY_PER_REQUEST"
  hash_key     = "pk"
  attribute {
    name = "pk"
    type = "S"
  }
  server_side_encryption {
    enabled     = true
    kms_key_arn = "arn:aws:kms:us-east-1:${data.aws_caller_identity.current.account_id}:key/1234abcd-12ab-34cd-56ef-1234567890ab"
  }
}

resource "aws_dynamodb_table" "receipts" {
  name         = "tf-receipts"
  billing_mode = "PAY_PER_REQUEST"
  hash_key     = "pk"
  attribute {
    name = "pk"
    type = "S"
  }
  server_side_encryption {
    enabled = true
  }
}

resource "aws_dynamodb_resource_policy" "invoices" {
  resource_arn = aws_dynamodb_table.invoices.arn
  policy = jsonencode({
    Version = "2012-10-17"
    Statement = [{
      Effect    = "Deny"
      Principal = { AWS = aws_iam_role.worker.arn }
      Action    = var.step == 1 ? "dynamodb:DeleteItem" : "dynamodb:Scan"
      Resource  = aws_dynamodb_table.invoices.arn
    }]
  })
}

data "aws_iam_policy_document" "read" {
  statement {
    actions   = var.step == 1 ? ["dynamodb:GetItem"] : ["dynamodb:GetItem", "dynamodb:Scan"]
    resources = [aws_dynamodb_table.invoices.arn, "${aws_dynamodb_table.invoices.arn}/index/*"]
  }
}

data "aws_iam_policy_document" "describe" {
  statement {
    actions   = ["dynamodb:DescribeTable"]
    resources = ["*"]
  }
}

resource "aws_iam_policy" "read" {
  name        = "tf-read"
  path        = "/tf/"
  description = "Read <invoices> & their indexes"
  policy      = data.aws_iam_policy_document.read.json
}

resource "aws_iam_user" "app" {
  name                 = "tf-app"
  path                 = "/tf/"
  permissions_boundary = var.step == 1 ? data.aws_iam_policy.boundary.arn : null
  force_destroy        = true
}

resource "aws_iam_access_key" "app" {
  user = aws_iam_user.app.name
}

resource "aws_iam_user_policy" "app" {
  user   = aws_iam_user.app.name
  policy = data.aws_iam_policy_document.describe.json
}

resource "aws_iam_group" "readers" {
  name = "tf-readers"
  path = var.step == 1 ? "/" : "/tf/"
}

resource "aws_iam_user_group_membership" "app" {
  user   = aws_iam_user.app.name
  groups = [aws_iam_group.readers.name]
}

resource "aws_iam_group_policy_attachment" "readers" {
  group      = aws_iam_group.readers.name
  policy_arn = aws_iam_policy.read.arn
}

resource "aws_iam_openid_connect_provider" "kubernetes" {
  url            = "https://issuer.invalid/id/tf"
  client_id_list = var.step == 1 ? ["sts.amazonaws.com"] : ["tercet"]
}

data "aws_iam_policy_document" "trust" {
  statement {
    actions = ["sts:AssumeRole"]
    principals {
      type        = "AWS"
      identifiers = [aws_iam_user.app.arn]
    }
    principals {
      type        = "Service"
      identifiers = ["lambda.amazonaws.com"]
    }
  }
  statement {
    actions = ["sts:AssumeRoleWithWebIdentity"]
    principals {
      type        = "Federated"
      identifiers = [aws_iam_openid_connect_provider.kubernetes.arn]
    }
    condition {
      test     = "StringEquals"
      variable = "issuer.invalid/id/tf:sub"
      values   = ["system:serviceaccount:billing:worker-${var.step}"]
    }
  }
}

resource "aws_iam_role" "worker" {
  name                  = "tf-worker"
  description           = "Step ${var.step}"
  assume_role_policy    = data.aws_iam_policy_document.trust.json
  max_session_duration  = 3600 * var.step
  force_detach_policies = true
}

resource "aws_iam_role_policy" "worker" {
  role   = aws_iam_role.worker.name
  policy = data.aws_iam_policy_document.describe.json
}

resource "aws_iam_role_policy_attachment" "worker" {
  for_each   = toset(["AmazonDynamoDBFullAccess_v2", "service-role/AWSLambdaDynamoDBExecutionRole"])
  role       = aws_iam_role.worker.name
  policy_arn = "arn:aws:iam::aws:policy/${each.key}"
}

output "key" {
  value     = { AccessKeyId = aws_iam_access_key.app.id, SecretAccessKey = aws_iam_access_key.app.secret }
  sensitive = true
}
