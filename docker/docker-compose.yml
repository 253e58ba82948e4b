# A three-zone Tercet cluster: every daemon in its own container, mTLS between them, and two routers on
# ports 8000 and 8001 of this machine. The daemons' settings are in etc/tercet.conf.
#   docker/compose.sh up -d
# It needs the image `tercet` (docker/Dockerfile). docker/README.md covers profiles and scaling.
x-environment: &environment
  # Instances are reached at addresses that no certificate can list. They share one certificate, which has this name.
  TERCET_TLS_SERVER_NAME: localhost
  TERCET_ROOT_KEY: ${TERCET_ROOT_KEY-file:/keys/root.key}

x-daemon: &daemon
  image: ${TERCET_IMAGE:-tercet}
  restart: on-failure
  stop_grace_period: 15s
  environment: *environment
  volumes: [&tls "tls:/tls:ro", &keys "keys:/keys:ro", &etc "./etc:/etc/tercet:ro"]
  # Docker forwards the name of a stopped service to outside name servers, which may never respond.
  dns_opt: ["timeout:1"]
  healthcheck: {test: [CMD, tercet, health], interval: "${TERCET_HEALTH_INTERVAL:-5s}", timeout: 3s, retries: 12}
  depends_on:
    certificates: {condition: service_completed_successfully}

x-archive: &archive
  <<: *environment
  TERCET_ARCHIVE: ${TERCET_ARCHIVE:-dir:/archive}
  TERCET_S3_KEY_ID: ${TERCET_S3_KEY_ID:-tercetkey}
  TERCET_S3_SECRET: ${TERCET_S3_SECRET:-tercetsecret}

services:
  # Creates the root key, one certificate authority and one certificate for all daemons on the first start.
  certificates:
    image: ${TERCET_IMAGE:-tercet}
    user: root
    volumes: [tls:/tls, keys:/keys, archive:/archive, buckets:/buckets, "./certificates.sh:/certificates.sh:ro"]
    entrypoint: [sh, /certificates.sh]

  # A zone's first node has the volume storage-ZONE. The others have a directory each in
  # storage-ZONE-scaled. scale-storage.sh records the number of nodes in the file .env.
  storage-a:
    <<: *daemon
    command: [sh, /etc/tercet/start.sh, storage-a, a]
    scale: ${TERCET_STORAGE_A:-1}
    volumes: [*tls, *keys, *etc, storage-a:/var/lib/tercet, storage-a-scaled:/data]

  storage-b:
    <<: *daemon
    command: [sh, /etc/tercet/start.sh, storage-b, b]
    scale: ${TERCET_STORAGE_B:-1}
    volumes: [*tls, *keys, *etc, storage-b:/var/lib/tercet, storage-b-scaled:/data]

  storage-c:
    <<: *daemon
    command: [sh, /etc/tercet/start.sh, storage-c, c]
    scale: ${TERCET_STORAGE_C:-1}
    volumes: [*tls, *keys, *etc, storage-c:/var/lib/tercet, storage-c-scaled:/data]

  # Only with `--profile spare`: a replacement for storage-b, with a volume of its own.
  storage-b2:
    <<: *daemon
    profiles: [spare]
    command: [sh, /etc/tercet/start.sh, storage-b2, b]
    volumes: [*tls, *keys, *etc, storage-b2:/var/lib/tercet, storage-b-scaled:/data]

  router-a:
    <<: *daemon
    command: [sh, /etc/tercet/start.sh, router-a, a]
    ports: ["127.0.0.1:${TERCET_PORT_A:-8000}:8000"]

  router-b:
    <<: *daemon
    command: [sh, /etc/tercet/start.sh, router-b, b]
    ports: ["127.0.0.1:${TERCET_PORT_B:-8001}:8000"]

  # Only with `--profile balanced`: any number of routers behind one port of this machine.
  router:
    <<: *daemon
    profiles: [balanced]
    command: [sh, /etc/tercet/start.sh, router, a]

  balancer:
    image: ${TERCET_IMAGE:-tercet}-balancer
    profiles: [balanced]
    restart: on-failure
    ports: ["127.0.0.1:${TERCET_PORT_BALANCED:-8080}:8000"]

  archiver-a:
    <<: *daemon
    command: [sh, /etc/tercet/start.sh, archiver-a, a]
    environment: *archive
    volumes: [*tls, *keys, *etc, archive:/archive]

  scrubber-a:
    <<: *daemon
    command: [sh, /etc/tercet/start.sh, scrubber-a, a]
    environment: *archive
    volumes: [*tls, *keys, *etc, archive:/archive]

  backup-a:
    <<: *daemon
    command: [sh, /etc/tercet/start.sh, backup-a, a]
    environment:
      <<: *archive
      TERCET_BUCKETS: ${TERCET_BUCKETS:-dir:/buckets}
    volumes: [*tls, *keys, *etc, archive:/archive, buckets:/buckets]

  streams-a:
    <<: *daemon
    command: [sh, /etc/tercet/start.sh, streams-a, a]
    environment: *archive
    volumes: [*tls, *keys, *etc, archive:/archive]

  trigger-a:
    <<: *daemon
    command: [sh, /etc/tercet/start.sh, trigger-a, a]

  console-a:
    <<: *daemon
    command: [sh, /etc/tercet/start.sh, console-a, a]
    ports: ["127.0.0.1:${TERCET_PORT_CONSOLE:-8003}:8003"]

  memds-a:
    <<: *daemon
    command: [sh, /etc/tercet/start.sh, memds-a, a]

  memds-b:
    <<: *daemon
    command: [sh, /etc/tercet/start.sh, memds-b, b]

  gac-a:
    <<: *daemon
    command: [sh, /etc/tercet/start.sh, gac-a, a]

  gac-b:
    <<: *daemon
    command: [sh, /etc/tercet/start.sh, gac-b, b]

  autoadmin-a:
    <<: *daemon
    command: [sh, /etc/tercet/start.sh, autoadmin-a, a]

  canary-a:
    <<: *daemon
    command: [sh, /etc/tercet/start.sh, canary-a, a]

  canary-b:
    <<: *daemon
    command: [sh, /etc/tercet/start.sh, canary-b, b]

  canary-c:
    <<: *daemon
    command: [sh, /etc/tercet/start.sh, canary-c, c]

  # Only with `--profile s3`: an S3 server for the archive (docker/try.sh --s3 shows how it is used).
  # versitygw is a single static binary. TERCET_VERSITYGW_BIN is its path on the host.
  s3:
    profiles: [s3]
    image: ${TERCET_IMAGE:-tercet}
    user: root
    hostname: s3
    environment: {ROOT_ACCESS_KEY: tercetkey, ROOT_SECRET_KEY: tercetsecret}
    volumes: ["s3:/s3", "${TERCET_VERSITYGW_BIN:-/dev/null}:/usr/local/bin/versitygw:ro"]
    command: [sh, -c, "mkdir -p /s3/tercet && exec versitygw --port :7070 posix /s3"]

volumes:
  s3:
  tls:
  keys:
  archive:
  buckets:
  storage-a:
  storage-b:
  storage-b2:
  storage-c:
  storage-a-scaled:
  storage-b-scaled:
  storage-c-scaled:
