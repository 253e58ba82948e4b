apiVersion: v2
name: tercet
description: A self-hosted database that is compatible with the Amazon DynamoDB API
type: application
version: 0.1.0
appVersion: 0.1.0
kubeVersion: ">=1.30.0-0"
