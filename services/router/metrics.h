/* Metrics of tercet-router (see daemon/metrics.h for the columns). */
#ifndef TC_SERVICES_ROUTER_METRICS_H
#define TC_SERVICES_ROUTER_METRICS_H

#include "daemon/metrics.h"

#define ROUTER_METRICS(X)                                                                          \
    X(HISTOGRAM, request_seconds, "seconds", "op", "time from the whole request to its answer")    \
    X(COUNTER, requests_total, "", "op,outcome",                                                   \
      "requests by operation and exception name, or ok")                                           \
    X(HISTOGRAM, table_request_seconds, "seconds", "table,op", "the same, by table")               \
    X(COUNTER, table_errors_total, "", "table,outcome", "requests answered with an exception")     \
    X(COUNTER, table_requests_total, "", "table", "valid requests for items")                      \
    X(COUNTER, table_failed_total, "", "table", "of those, the ones that failed with status 5xx")  \
    X(GAUGE, table_failing_ppm, "", "table",                                                       \
      "failed requests per million in this five-minute window, while a table's requests fail")     \
    X(COUNTER, consumed_read_units_total, "units", "table,index",                                  \
      "read capacity units consumed, by global index or, without one, by the table")               \
    X(COUNTER, consumed_write_units_total, "units", "table,index", "the same of writes")           \
    X(COUNTER, throttled_total, "", "table,reason",                                                \
      "requests, and parts of batches, refused for want of capacity; reason as in the answer")     \
    X(COUNTER, transaction_conflicts_total, "", "table",                                           \
      "items that were refused because a transaction had them for longer than is waited")          \
    X(COUNTER, returned_items_total, "", "table,op", "items that queries and scans answered")      \
    X(COUNTER, failed_total, "", "", "requests answered with a fault of the service, status 5xx")  \
    X(GAUGE, https_certificate_end_seconds, "seconds", "",                                         \
      "Unix time at which the certificate for clients ends; 0: no HTTPS")                          \
    X(GAUGE, public_secret, "", "",                                                                \
      "1: clients on other machines are let in with the secret that everybody knows")              \
    X(GAUGE, serving, "", "", "1: storage leaders answer this router; /readyz says the same")      \
    X(GAUGE, connections, "", "", "clients connected now")                                         \
    X(GAUGE, requests_in_flight, "", "", "requests being served now")                              \
    X(GAUGE, http_faults, "", "", "requests refused by the HTTP parser since the start")           \
    X(GAUGE, response_memory_bytes, "bytes", "",                                                   \
      "memory held by responses that are being produced or that clients have not read yet")        \
    X(COUNTER, response_memory_rejections_total, "", "",                                           \
      "responses and items of batches rejected because --response-memory-bytes was reached")       \
    X(COUNTER, slow_clients_closed_total, "", "",                                                  \
      "connections closed because the client did not read its responses")                          \
    X(GAUGE, route_finds, "", "", "uses of a table record")                                        \
    X(GAUGE, route_find_misses, "", "", "of those, not in the cache")                              \
    X(GAUGE, route_calls, "", "", "storage requests")                                              \
    X(GAUGE, route_call_misses, "", "", "of those, partition not in the cache")                    \
    X(GAUGE, memds_lookups, "", "", "questions to memds: one for each use, hit or miss")           \
    X(GAUGE, memds_dropped, "", "", "refreshes dropped because memds did not keep up")             \
    X(GAUGE, storage_retries, "", "", "storage requests tried again")                              \
    X(GAUGE, storage_moved, "", "", "routes corrected by a storage node")                          \
    X(GAUGE, route_tables, "", "", "table records in the cache")                                   \
    X(GAUGE, route_partitions, "", "", "partitions in the cache; those of dropped tables leave it")

DAEMON_METRICS(router_metrics, "router", ROUTER_METRICS)

#endif
