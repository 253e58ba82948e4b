/* Options of tercet-scrubber (see daemon/options.h for the columns). */
#ifndef TC_SERVICES_SCRUBBER_OPTIONS_H
#define TC_SERVICES_SCRUBBER_OPTIONS_H

#include "daemon/options.h"

#define SCRUBBER_OPTIONS(X)                                                                        \
    X(ADDRS, storage, "", 0, 64, "host:port,...",                                                  \
      "one or two storage nodes or memds nodes, from which the other storage nodes are "           \
      "discovered")                                                                                \
    X(STRING, archive, "", 0, 1024, "URL",                                                         \
      "location of the archive: dir:PATH or s3://BUCKET/PREFIX?endpoint=URL; if empty, the "       \
      "archive is not checked")                                                                    \
    X(STRING, jobs, "auto", 4, 6, "when",                                                          \
      "when the scrubber runs backups, restores, exports and imports: auto (until a "              \
      "tercet-backup has registered), always or never")                                            \
    X(STRING, buckets, "", 0, 1024, "URL",                                                         \
      "location of the buckets for exports and imports while the scrubber runs jobs, either "      \
      "dir:PATH (one directory per bucket) or s3:?endpoint=URL; if empty, the subdirectory "       \
      "`buckets` of --data is used")                                                               \
    X(STRING, allowed_buckets, "*", 0, 4096, "name,...",                                           \
      "buckets that exports and imports may use; * allows all buckets and an empty value allows "  \
      "none; the archive's location is never allowed")                                             \
    X(DURATION, quick_interval_ms, "1m", 100, 86400000, "ms",                                      \
      "interval between quick scrubs, which compare the content checksums of each group's "        \
      "replicas")                                                                                  \
    X(DURATION, deep_interval_ms, "10m", 100, 2592000000, "ms",                                    \
      "interval between deep scrub runs; for each group that is due, a run checks every page and " \
      "compares the replicas with a reference copy rebuilt from the archive")                      \
    X(U64, deep_written_percent, "10", 0, 100, "percent",                                          \
      "a group is due for a deep scrub once the log written since its last one has reached this "  \
      "share of its size; with 0, it is due after any write")                                      \
    X(DURATION, idle_interval_ms, "24h", 100, 2592000000, "ms",                                    \
      "interval between deep scrubs of a group that has had few or no writes since its last "      \
      "clean deep scrub")                                                                          \
    X(DURATION, takeover_ms, "1m", 500, 3600000, "ms",                                             \
      "time after which this scrubber takes over its part of the groups of a scrubber that has "   \
      "stopped; use the same value for all scrubbers")                                             \
    X(DURATION, restore_point_interval_ms, "2s", 100, 3600000, "ms",                               \
      "interval between updates of the latest restore point, to which `tercet restore` recovers "  \
      "a cluster")                                                                                 \
    X(ALIAS, moment_interval_ms, "restore_point_interval_ms", 0, 0, "", "")                        \
    X(DURATION, apply_wait_ms, "10s", 100, 600000, "ms",                                           \
      "how long a scrub waits for the replicas to apply its scrub marker")                         \
    X(DURATION, archive_wait_ms, "1m", 0, 3600000, "ms",                                           \
      "how long a scrub waits for the archive to reach its scrub marker")                          \
    X(DURATION, page_scrub_timeout_ms, "10m", 1000, 86400000, "ms",                                \
      "timeout for checking all pages of one replica")                                             \
    X(ALIAS, pages_deadline_ms, "page_scrub_timeout_ms", 0, 0, "", "")                             \
    X(DURATION, archive_pause_ms, "5ms", 0, 60000, "ms",                                           \
      "pause between accesses to two archive objects, to limit the load that a scrub causes")      \
    X(ALIAS, pace_ms, "archive_pause_ms", 0, 0, "", "")                                            \
    X(U64, snapshot_bytes, "64M", 0, 1099511627776, "bytes",                                       \
      "a group gets a new snapshot once its archived log since the last snapshot exceeds both "    \
      "this size and the size of that snapshot; 0 disables snapshots")                             \
    X(DURATION, verify_interval_ms, "24h", 100, 2592000000, "ms",                                  \
      "interval between test restores of each backup, and of a random point in each table's "      \
      "recovery window")                                                                           \
    X(U64, verify_bytes_per_s, "8M", 1024, 1099511627776, "bytes",                                 \
      "bytes per second that test restores read from the archive")                                 \
    X(BOOL, trim, "true", 0, 0, "", "delete archive objects that are no longer needed")            \
    X(DURATION, archive_retention_ms, "1h", 0, 2592000000, "ms",                                   \
      "how much recent history the archive keeps for every table, even without point-in-time "     \
      "recovery")                                                                                  \
    X(ALIAS, trim_window_ms, "archive_retention_ms", 0, 0, "", "")                                 \
    X(DURATION, trim_delay_ms, "1h", 0, 2592000000, "ms",                                          \
      "delay between removing an object from the manifest and deleting it from the archive")       \
    X(DURATION, deleted_retention_ms, "840h", 0, 31536000000, "ms",                                \
      "minimum time for which the archive keeps a deleted table, or a partition that was split "   \
      "or merged, counted from its last write")                                                    \
    X(ALIAS, trim_ended_ms, "deleted_retention_ms", 0, 0, "", "")

DAEMON_OPTIONS(scrubber_options, "Scrubber", SCRUBBER_OPTIONS)

#endif
