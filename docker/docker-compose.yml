# A three-zone Tercet cluster: every service its own container, mTLS between daemons, two routers on
# ports 8000 and 8001 of this machine. The profile "s3" archives to an S3 server instead of a volume,
# the profile "spare" brings a second storage node of zone b. docker/README.md tells how to use them.
#   docker-compose -f docker/docker-compose.yml -p tercet up -d
# Needs the image `tercet` (docker/Dockerfile).
x-daemon: &daemon
  image: tercet
  restart: on-failure
  stop_grace_period: 15s
  volumes: [tls:/tls:ro, archive:/archive]
  healthcheck: {test: [CMD, tercet, health], interval: 2s, timeout: 2s, retries: 30}
  depends_on:
    certificates: {condition: service_completed_successfully}

services:
  # One certificate authority and one certificate for all daemons, made on first start.
  certificates:
    image: tercet
    user: root
    volumes: [tls:/tls, archive:/archive, buckets:/buckets, "./certificates.sh:/certificates.sh:ro"]
    entrypoint: [sh, /certificates.sh]

  storage-a:
    <<: *daemon
    hostname: storage-a
    command:
      - tercet-storage
      - --node=storage-a
      - --rpc-advertise=storage-a:7000
      - --zone=a
      - --cluster=compose
      - --data=/var/lib/tercet
      - --rpc-listen=0.0.0.0:7000
      - --admin-listen=0.0.0.0:7001
      - --tls-cert=/tls/node.crt
      - --tls-key=/tls/node.key
      - --tls-ca=/tls/ca.crt
      - --memds=memds-a:7000,memds-b:7000
      - --archiver=archiver-a:7000
    volumes: [tls:/tls:ro, storage-a:/var/lib/tercet]

  storage-b:
    <<: *daemon
    hostname: storage-b
    command:
      - tercet-storage
      - --node=storage-b
      - --rpc-advertise=storage-b:7000
      - --zone=b
      - --cluster=compose
      - --data=/var/lib/tercet
      - --rpc-listen=0.0.0.0:7000
      - --admin-listen=0.0.0.0:7001
      - --tls-cert=/tls/node.crt
      - --tls-key=/tls/node.key
      - --tls-ca=/tls/ca.crt
      - --memds=memds-a:7000,memds-b:7000
      - --archiver=archiver-a:7000
    volumes: [tls:/tls:ro, storage-b:/var/lib/tercet]

  storage-c:
    <<: *daemon
    hostname: storage-c
    command:
      - tercet-storage
      - --node=storage-c
      - --rpc-advertise=storage-c:7000
      - --zone=c
      - --cluster=compose
      - --data=/var/lib/tercet
      - --rpc-listen=0.0.0.0:7000
      - --admin-listen=0.0.0.0:7001
      - --tls-cert=/tls/node.crt
      - --tls-key=/tls/node.key
      - --tls-ca=/tls/ca.crt
      - --memds=memds-a:7000,memds-b:7000
      - --archiver=archiver-a:7000
    volumes: [tls:/tls:ro, storage-c:/var/lib/tercet]

  # Only with `--profile spare`: room in zone b, so that groups heal when storage-b is lost.
  storage-b2:
    <<: *daemon
    profiles: [spare]
    hostname: storage-b2
    command:
      - tercet-storage
      - --node=storage-b2
      - --rpc-advertise=storage-b2:7000
      - --zone=b
      - --cluster=compose
      - --data=/var/lib/tercet
      - --rpc-listen=0.0.0.0:7000
      - --admin-listen=0.0.0.0:7001
      - --tls-cert=/tls/node.crt
      - --tls-key=/tls/node.key
      - --tls-ca=/tls/ca.crt
      - --memds=memds-a:7000,memds-b:7000
      - --archiver=archiver-a:7000
    volumes: [tls:/tls:ro, storage-b2:/var/lib/tercet]

  memds-a:
    <<: *daemon
    hostname: memds-a
    command:
      - tercet-memds
      - --node=memds-a
      - --zone=a
      - --cluster=compose
      - --data=/var/lib/tercet
      - --rpc-listen=0.0.0.0:7000
      - --admin-listen=0.0.0.0:7001
      - --tls-cert=/tls/node.crt
      - --tls-key=/tls/node.key
      - --tls-ca=/tls/ca.crt
      - --peers=memds-a:7000,memds-b:7000

  memds-b:
    <<: *daemon
    hostname: memds-b
    command:
      - tercet-memds
      - --node=memds-b
      - --zone=b
      - --cluster=compose
      - --data=/var/lib/tercet
      - --rpc-listen=0.0.0.0:7000
      - --admin-listen=0.0.0.0:7001
      - --tls-cert=/tls/node.crt
      - --tls-key=/tls/node.key
      - --tls-ca=/tls/ca.crt
      - --peers=memds-a:7000,memds-b:7000

  gac-a:
    <<: *daemon
    hostname: gac-a
    command:
      - tercet-gac
      - --node=gac-a
      - --zone=a
      - --cluster=compose
      - --data=/var/lib/tercet
      - --rpc-listen=0.0.0.0:7000
      - --admin-listen=0.0.0.0:7001
      - --tls-cert=/tls/node.crt
      - --tls-key=/tls/node.key
      - --tls-ca=/tls/ca.crt

  gac-b:
    <<: *daemon
    hostname: gac-b
    command:
      - tercet-gac
      - --node=gac-b
      - --zone=b
      - --cluster=compose
      - --data=/var/lib/tercet
      - --rpc-listen=0.0.0.0:7000
      - --admin-listen=0.0.0.0:7001
      - --tls-cert=/tls/node.crt
      - --tls-key=/tls/node.key
      - --tls-ca=/tls/ca.crt

  router-a:
    <<: *daemon
    hostname: router-a
    command:
      - tercet-router
      - --node=router-a
      - --zone=a
      - --cluster=compose
      - --data=/var/lib/tercet
      - --rpc-listen=0.0.0.0:7000
      - --admin-listen=0.0.0.0:7001
      - --tls-cert=/tls/node.crt
      - --tls-key=/tls/node.key
      - --tls-ca=/tls/ca.crt
      - --memds=memds-a:7000,memds-b:7000
      - --gac=gac-a:7000,gac-b:7000
      - --http-listen=0.0.0.0:8000
    ports: ["127.0.0.1:8000:8000"]

  # Only with `--profile balanced`: as many routers as you like, behind one address, port 8080 of this machine.
  router:
    <<: *daemon
    profiles: [balanced]
    command:
      - sh
      - -c
      - exec tercet-router --node=router-$$HOSTNAME --zone=a --cluster=compose --data=/var/lib/tercet --rpc-listen=0.0.0.0:7000
        --admin-listen=0.0.0.0:7001 --tls-cert=/tls/node.crt --tls-key=/tls/node.key --tls-ca=/tls/ca.crt
        --memds=memds-a:7000,memds-b:7000 --gac=gac-a:7000,gac-b:7000 --http-listen=0.0.0.0:8000

  balancer:
    image: tercet-balancer
    profiles: [balanced]
    restart: on-failure
    ports: ["127.0.0.1:8080:8000"]

  router-b:
    <<: *daemon
    hostname: router-b
    command:
      - tercet-router
      - --node=router-b
      - --zone=b
      - --cluster=compose
      - --data=/var/lib/tercet
      - --rpc-listen=0.0.0.0:7000
      - --admin-listen=0.0.0.0:7001
      - --tls-cert=/tls/node.crt
      - --tls-key=/tls/node.key
      - --tls-ca=/tls/ca.crt
      - --memds=memds-a:7000,memds-b:7000
      - --gac=gac-a:7000,gac-b:7000
      - --http-listen=0.0.0.0:8000
    ports: ["127.0.0.1:8001:8000"]

  archiver-a:
    <<: *daemon
    hostname: archiver-a
    environment:
      TERCET_S3_KEY_ID: ${TERCET_S3_KEY_ID:-tercetkey}
      TERCET_S3_SECRET: ${TERCET_S3_SECRET:-tercetsecret}
    command:
      - tercet-archiver
      - --node=archiver-a
      - --zone=a
      - --cluster=compose
      - --data=/var/lib/tercet
      - --rpc-listen=0.0.0.0:7000
      - --admin-listen=0.0.0.0:7001
      - --tls-cert=/tls/node.crt
      - --tls-key=/tls/node.key
      - --tls-ca=/tls/ca.crt
      - --archive=${TERCET_ARCHIVE:-dir:/archive}

  scrubber-a:
    <<: *daemon
    hostname: scrubber-a
    environment:
      TERCET_S3_KEY_ID: ${TERCET_S3_KEY_ID:-tercetkey}
      TERCET_S3_SECRET: ${TERCET_S3_SECRET:-tercetsecret}
    command:
      - tercet-scrubber
      - --node=scrubber-a
      - --zone=a
      - --cluster=compose
      - --data=/var/lib/tercet
      - --rpc-listen=0.0.0.0:7000
      - --admin-listen=0.0.0.0:7001
      - --tls-cert=/tls/node.crt
      - --tls-key=/tls/node.key
      - --tls-ca=/tls/ca.crt
      - --archive=${TERCET_ARCHIVE:-dir:/archive}
      - --storage=storage-a:7000,memds-a:7000

  backup-a:
    <<: *daemon
    hostname: backup-a
    volumes: [tls:/tls:ro, archive:/archive, buckets:/buckets]
    environment:
      TERCET_S3_KEY_ID: ${TERCET_S3_KEY_ID:-tercetkey}
      TERCET_S3_SECRET: ${TERCET_S3_SECRET:-tercetsecret}
    command:
      - tercet-backup
      - --node=backup-a
      - --zone=a
      - --cluster=compose
      - --data=/var/lib/tercet
      - --rpc-listen=0.0.0.0:7000
      - --admin-listen=0.0.0.0:7001
      - --tls-cert=/tls/node.crt
      - --tls-key=/tls/node.key
      - --tls-ca=/tls/ca.crt
      - --archive=${TERCET_ARCHIVE:-dir:/archive}
      - --buckets=${TERCET_BUCKETS:-dir:/buckets}
      - --storage=storage-a:7000,memds-a:7000

  autoadmin-a:
    <<: *daemon
    hostname: autoadmin-a
    command:
      - tercet-autoadmin
      - --node=autoadmin-a
      - --zone=a
      - --cluster=compose
      - --data=/var/lib/tercet
      - --rpc-listen=0.0.0.0:7000
      - --admin-listen=0.0.0.0:7001
      - --tls-cert=/tls/node.crt
      - --tls-key=/tls/node.key
      - --tls-ca=/tls/ca.crt
      - --storage=storage-a:7000,memds-a:7000

  canary-a:
    <<: *daemon
    hostname: canary-a
    command:
      - tercet-canary
      - --node=canary-a
      - --zone=a
      - --cluster=compose
      - --data=/var/lib/tercet
      - --rpc-listen=0.0.0.0:7000
      - --admin-listen=0.0.0.0:7001
      - --tls-cert=/tls/node.crt
      - --tls-key=/tls/node.key
      - --tls-ca=/tls/ca.crt
      - --routers=router-a:8000,router-b:8000

  canary-b:
    <<: *daemon
    hostname: canary-b
    command:
      - tercet-canary
      - --node=canary-b
      - --zone=b
      - --cluster=compose
      - --data=/var/lib/tercet
      - --rpc-listen=0.0.0.0:7000
      - --admin-listen=0.0.0.0:7001
      - --tls-cert=/tls/node.crt
      - --tls-key=/tls/node.key
      - --tls-ca=/tls/ca.crt
      - --routers=router-a:8000,router-b:8000

  canary-c:
    <<: *daemon
    hostname: canary-c
    command:
      - tercet-canary
      - --node=canary-c
      - --zone=c
      - --cluster=compose
      - --data=/var/lib/tercet
      - --rpc-listen=0.0.0.0:7000
      - --admin-listen=0.0.0.0:7001
      - --tls-cert=/tls/node.crt
      - --tls-key=/tls/node.key
      - --tls-ca=/tls/ca.crt
      - --routers=router-a:8000,router-b:8000

  # Only with `--profile s3`: an S3 server for the archive (docker/try.sh --s3 shows how it is used).
  # versitygw is one static binary; TERCET_VERSITYGW_BIN says where it lies on this machine.
  s3:
    profiles: [s3]
    image: tercet
    user: root
    hostname: s3
    environment: {ROOT_ACCESS_KEY: tercetkey, ROOT_SECRET_KEY: tercetsecret}
    volumes: ["s3:/s3", "${TERCET_VERSITYGW_BIN:-/dev/null}:/usr/local/bin/versitygw:ro"]
    command: [sh, -c, "mkdir -p /s3/tercet && exec versitygw --port :7070 posix /s3"]

volumes:
  s3:
  tls:
  archive:
  buckets:
  storage-a:
  storage-b:
  storage-b2:
  storage-c:
