#!/bin/sh
# Creates /tls/{ca,node}.{crt,key} if they are missing: a private certificate authority, and one certificate that names every service.
# Also creates the root key for encryption at rest, /keys/root.key.
set -eu
[ ! -f /etc/tercet/check-mode.sh ] || sh /etc/tercet/check-mode.sh # older Compose files do not mount it
cd /tls
chown nobody /archive /buckets
if [ -d /keys ]; then # older Compose files have no such volume
  [ -f /keys/root.key ] || tercet encryption generate-key /keys/root.key
  chown nobody /keys/*
fi
[ -f node.crt ] && exit 0
names=""
for kind in storage memds gac router archiver scrubber backup streams trigger console autoadmin canary; do
  for zone in a b c; do names="$names,DNS:$kind-$zone,DNS:$kind-${zone}2"; done # the second name is for a node that is added later
done
openssl ecparam -name prime256v1 -genkey -noout -out ca.key
openssl req -x509 -new -key ca.key -sha256 -days 3650 -subj "/CN=Tercet compose authority" -out ca.crt
openssl ecparam -name prime256v1 -genkey -noout -out node.key
openssl req -new -key node.key -subj "/CN=tercet" -out node.csr
printf 'subjectAltName=DNS:localhost,IP:127.0.0.1%s\nextendedKeyUsage=serverAuth,clientAuth\n' "$names" >ext
openssl x509 -req -in node.csr -CA ca.crt -CAkey ca.key -CAcreateserial -sha256 -days 3650 -extfile ext -out node.crt
rm -f node.csr ext
chown nobody node.key node.crt ca.crt
chmod 0600 node.key ca.key
