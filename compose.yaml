# `docker compose up` builds and starts the development cluster (docker/README.md).
# This file needs Compose 2.20 or later. With an older one, run `docker/compose.sh up`.
name: tercet
include:
  - docker/docker-compose.yml
