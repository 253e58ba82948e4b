/* Options of tercet-backup (see daemon/options.h for the columns). */
#ifndef TC_SERVICES_BACKUP_OPTIONS_H
#define TC_SERVICES_BACKUP_OPTIONS_H

#include "daemon/options.h"

#define BACKUP_OPTIONS(X)                                                                          \
    X(ADDRS, storage, "", 0, 64, "host:port,...",                                                  \
      "addresses of one or more storage nodes or memds nodes, from which the other storage "       \
      "nodes are discovered")                                                                      \
    X(STRING, archive, "", 0, 1024, "URL",                                                         \
      "location of the archive, as given to the archiver: dir:PATH or "                            \
      "s3://BUCKET/PREFIX?endpoint=URL")                                                           \
    X(STRING, archive_copy, "", 0, 1024, "URL",                                                    \
      "location of an off-site copy of the archive to keep current, in the form of --archive; "    \
      "must be the same for every tercet-backup; if empty, no copy is made")                       \
    X(DURATION, archive_copy_interval_ms, "15m", 1000, 604800000, "ms",                            \
      "interval between updates of the off-site copy")                                             \
    X(DURATION, archive_copy_prune_interval_ms, "0", 0, 31536000000, "ms",                         \
      "interval between deletions of expired history from the off-site copy; if 0, the daemon "    \
      "deletes none and the copy keeps growing")                                                   \
    X(STRING, backup_schedules, "", 0, 4096, "schedule;...",                                       \
      "backups to create periodically and how many to keep, such as `every 1d keep 7 table "       \
      "music; every 1h keep 24 tag env=prod`; must be the same for every tercet-backup")           \
    X(STRING, buckets, "", 0, 1024, "URL",                                                         \
      "location of the buckets for exports, imports and bulk puts, either dir:PATH (one "          \
      "directory per "                                                                             \
      "bucket) or s3:?endpoint=URL; must be the same for every tercet-backup; if empty, the "      \
      "subdirectory `buckets` of --data is used")                                                  \
    X(STRING, allowed_buckets, "*", 0, 4096, "name,...",                                           \
      "buckets that exports, imports and bulk puts may use; * allows all buckets and an empty "    \
      "value allows "                                                                              \
      "none; the archive's location is never allowed")                                             \
    X(U64, workers, "4", 1, 64, "count",                                                           \
      "number of restores, exports, imports and other long jobs that this daemon runs "            \
      "concurrently")                                                                              \
    X(DURATION, apply_wait_ms, "10s", 100, 600000, "ms",                                           \
      "how long one attempt of a job waits for a partition's replicas")                            \
    X(DURATION, archive_wait_ms, "1m", 0, 3600000, "ms",                                           \
      "how long one attempt of a job waits for the archive to catch up")

DAEMON_OPTIONS(backup_options, "Backup", BACKUP_OPTIONS)

#endif
