# Runs an application's tests against a temporary Tercet. Needs the image `tercet` (docker/README.md).
#   docker-compose up --build --abort-on-container-exit --exit-code-from tests
services:
  tercet:
    image: tercet
  tests:
    build: .
    depends_on:
      tercet: {condition: service_healthy}
    environment:
      ENDPOINT: http://tercet:8000
      AWS_ACCESS_KEY_ID: tercet
      AWS_SECRET_ACCESS_KEY: tercet-local-secret
      AWS_DEFAULT_REGION: us-east-1
