/* The settings that commands read from a machine's tercet.conf. daemon/options.h describes the
 * columns. */
#ifndef TC_CLI_OPTIONS_H
#define TC_CLI_OPTIONS_H

#include "daemon/options.h"

#define CTL_OPTIONS(X)                                                                             \
    X(STRING, config, "", 0, 4096, "file", "Configuration file of this machine.")                  \
    X(STRING, cluster, "local", 1, 64, "name", "Name of the cluster.")                             \
    X(ADDRS, storage, "", 0, 64, "host:port,...", "Addresses of storage nodes or memds nodes.")    \
    X(ADDRS, scrubber, "", 0, 16, "[dns+]host:port,...", "Addresses of the scrubbers.")            \
    X(ADDRS, http_listen, "127.0.0.1:8000", 1, 1, "host:port",                                     \
      "Address at which clients connect.")                                                         \
    X(STRING, auth, "local", 5, 6, "mode",                                                         \
      "Authentication mode; strict accepts only configured keys.")                                 \
    X(STRING, root_key, "", 0, 4096, "URL,...", "Root keys for encryption at rest.")               \
    X(STRING, tls_cert, "", 0, 4096, "PEM file", "Certificate of this machine.")                   \
    X(STRING, tls_key, "", 0, 4096, "PEM file", "Private key of the certificate.")                 \
    X(STRING, tls_ca, "", 0, 4096, "PEM file", "Certificate authority of the cluster.")            \
    X(STRING, tls_server_name, "", 0, 127, "name",                                                 \
      "Name that the daemons' certificates must contain.")

DAEMON_OPTIONS(ctl_options, "Commands", CTL_OPTIONS)

#endif
