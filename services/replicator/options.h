/* Options of tercet-replicator (see daemon/options.h for the columns). */
#ifndef TC_SERVICES_REPLICATOR_OPTIONS_H
#define TC_SERVICES_REPLICATOR_OPTIONS_H

#include "daemon/options.h"

#define REPLICATOR_OPTIONS(X)                                                                      \
    X(STRING, region, "", 0, 64, "name", "name of this cluster's region, such as eu-west-1")       \
    X(ADDRS, rpc_advertise, "", 0, 1, "host:port",                                                 \
      "address at which this cluster's daemons reach this one; if empty, --rpc-listen is used")    \
    X(ADDRS, region_listen, "", 0, 1, "host:port",                                                 \
      "address on which this daemon accepts connections from other regions")                       \
    X(ADDRS, region_advertise, "", 0, 1, "host:port",                                              \
      "address at which other regions reach this daemon; if empty, --region-listen is used")       \
    X(STRING, region_cert, "", 0, 4096, "PEM file",                                                \
      "certificate that this daemon presents to other regions; it must have the names "            \
      "urn:tercet:region:NAME and NAME.region.tercet")                                             \
    X(STRING, region_key, "", 0, 4096, "PEM file", "private key of --region-cert")                 \
    X(STRING, region_ca, "", 0, 4096, "PEM file",                                                  \
      "CA certificate that signs --region-cert; `tercet region export` gives it to other regions") \
    X(ADDRS, storage, "", 0, 64, "host:port,...",                                                  \
      "addresses of one or more storage nodes or memds nodes, from which the other storage "       \
      "nodes are discovered")                                                                      \
    X(ADDRS, memds, "127.0.0.1:7103", 1, 16, "[dns+]host:port,...",                                \
      "addresses of the metadata (memds) nodes; dns+NAME means every address of NAME")             \
    X(ADDRS, gac, "", 0, 16, "[dns+]host:port,...",                                                \
      "addresses of the global admission control (gac) nodes, as given to the routers")            \
    X(ADDRS, streams, "", 0, 16, "[dns+]host:port,...",                                            \
      "addresses of the tercet-streams nodes, as given to the routers")                            \
    X(STRING, endpoint, "", 0, 1024, "URL",                                                        \
      "router or load balancer of this region, which receives the table management requests "      \
      "that other regions forward")                                                                \
    X(STRING, https_ca, "", 0, 4096, "PEM file",                                                   \
      "CA certificate that signs the certificate of --endpoint; if empty, the system's trust "     \
      "store is used")                                                                             \
    X(U64, on_demand_units_max, "0", 0, 1000000, "units",                                          \
      "write units per second that each on-demand table may use, as given to the routers; 0 "      \
      "means no limit")                                                                            \
    X(U64, table_units_max, "40000", 1, 1000000000, "units",                                       \
      "maximum provisioned read or write capacity units of one table, as given to the routers")    \
    X(U64, account_units_max, "80000", 1, 1000000000, "units",                                     \
      "maximum read or write capacity units of all provisioned tables, as given to the routers")   \
    X(U64, tables_max, "2500", 1, 1000000, "tables",                                               \
      "maximum number of tables, as given to the routers")                                         \
    X(STRING, root_key, "", 0, 4096, "URL,...",                                                    \
      "root keys, as given to the routers; the replicator only compares the name with "            \
      "KMSMasterKeyId, and needs no access to the key")                                            \
    X(STRING, kms_key_names, "", 0, 4096, "name,...",                                              \
      "other names of the root key, as given to the routers")                                      \
    X(DURATION, floor_interval_ms, "20s", 100, 3600000, "ms",                                      \
      "interval between attempts to raise a global table's floor, below which tombstones and "     \
      "expired items are deleted")                                                                 \
    X(U64, memory_bytes, "256M", 8388608, 1099511627776, "bytes",                                  \
      "memory for replicated writes that are in flight")

DAEMON_OPTIONS(replicator_options, "Replication between regions", REPLICATOR_OPTIONS)

#endif
