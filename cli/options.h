/* What the operator's commands take from a machine's tercet.conf (see daemon/options.h for the
 * columns). */
#ifndef TC_CLI_OPTIONS_H
#define TC_CLI_OPTIONS_H

#include "daemon/options.h"

#define CTL_OPTIONS(X)                                                                             \
    X(STRING, config, "", 0, 4096, "file", "the machine's configuration")                          \
    X(STRING, cluster, "local", 1, 64, "name", "its cluster")                                      \
    X(ADDRS, storage, "", 0, 64, "host:port,...", "storage nodes, or memds")                       \
    X(ADDRS, scrubber, "", 0, 16, "[dns+]host:port,...", "the scrubbers")                          \
    X(ADDRS, http_listen, "127.0.0.1:8000", 1, 1, "host:port", "where clients connect")            \
    X(STRING, auth, "local", 5, 6, "mode", "strict: only known keys")                              \
    X(STRING, tls_cert, "", 0, 4096, "PEM file", "certificate of this machine")                    \
    X(STRING, tls_key, "", 0, 4096, "PEM file", "its private key")                                 \
    X(STRING, tls_ca, "", 0, 4096, "PEM file", "authority that signs every node")                  \
    X(STRING, tls_server_name, "", 0, 127, "name", "name that the daemons' certificates must have")

DAEMON_OPTIONS(ctl_options, "Commands", CTL_OPTIONS)

#endif
