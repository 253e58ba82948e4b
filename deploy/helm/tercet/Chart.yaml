apiVersion: v2
name: tercet
description: A self-hosted database that is compatible with the Amazon DynamoDB API
type: application
# `./dev release` replaces both versions when it packages the chart. They do not change here, because installations
# without an image.tag depend on the tag 0.1.0.
version: 0.1.0
appVersion: 0.1.0
kubeVersion: ">=1.30.0-0"
