/* Options of tercet-scrubber (see daemon/options.h for the columns). */
#ifndef TC_SERVICES_SCRUBBER_OPTIONS_H
#define TC_SERVICES_SCRUBBER_OPTIONS_H

#include "daemon/options.h"

#define SCRUBBER_OPTIONS(X)                                                                        \
    X(ADDRS, storage, "", 0, 64, "host:port,...",                                                  \
      "one or two storage nodes, or memds, which tell of all others")                              \
    X(STRING, archive, "", 0, 1024, "URL",                                                         \
      "dir:PATH or s3://BUCKET/PREFIX?endpoint=URL; empty: the archive is not checked")            \
    X(STRING, jobs, "auto", 4, 6, "when",                                                          \
      "when to run backups, restores, exports and imports: auto (until a tercet-backup has "       \
      "registered), always or never")                                                              \
    X(STRING, buckets, "", 0, 1024, "URL",                                                         \
      "export and import buckets while the scrubber runs jobs: dir:PATH, one directory per "       \
      "bucket, "                                                                                   \
      "or s3:?endpoint=URL; empty: the directory buckets in --data")                               \
    X(STRING, allowed_buckets, "*", 0, 4096, "name,...",                                           \
      "buckets that exports and imports may use; *: all; empty: none. The archive's location is "  \
      "always excluded")                                                                           \
    X(DURATION, quick_interval_ms, "1m", 100, 86400000, "ms",                                      \
      "time between comparisons of the replicas' content sums")                                    \
    X(DURATION, deep_interval_ms, "10m", 100, 2592000000, "ms",                                    \
      "time between full scrubs: every page, the archive, the reference")                          \
    X(DURATION, idle_interval_ms, "24h", 100, 2592000000, "ms",                                    \
      "... of a group to which nothing was written since its last clean one")                      \
    X(DURATION, moment_interval_ms, "2s", 100, 3600000, "ms",                                      \
      "time between looks up to when the archive has everything: `tercet restore` brings a "       \
      "cluster back to the last one")                                                              \
    X(DURATION, apply_wait_ms, "10s", 100, 600000, "ms", "for replicas to apply the mark")         \
    X(DURATION, archive_wait_ms, "1m", 0, 3600000, "ms", "for the archive to reach the mark")      \
    X(DURATION, pages_deadline_ms, "10m", 1000, 86400000, "ms", "for one replica's pages")         \
    X(DURATION, pace_ms, "5ms", 0, 60000, "ms", "rest between two archive objects")                \
    X(U64, snapshot_bytes, "64M", 0, 1099511627776, "bytes",                                       \
      "archived log after which a group's next snapshot is written, if the last one is not "       \
      "larger; "                                                                                   \
      "0: none is written")                                                                        \
    X(DURATION, verify_interval_ms, "24h", 100, 2592000000, "ms",                                  \
      "interval between test restores of each backup, and of a random point in each table's "      \
      "recovery window")                                                                           \
    X(U64, verify_bytes_per_s, "8M", 1024, 1099511627776, "bytes",                                 \
      "rate at which test restores read the archive")                                              \
    X(BOOL, trim, "true", 0, 0, "", "delete what nobody needs of the archive")                     \
    X(DURATION, trim_window_ms, "1h", 0, 2592000000, "ms",                                         \
      "of every table the archive keeps the last moments, also without point-in-time recovery")    \
    X(DURATION, trim_delay_ms, "1h", 0, 2592000000, "ms",                                          \
      "an object is deleted so long after the manifest has ceased to name it")                     \
    X(DURATION, trim_ended_ms, "840h", 0, 31536000000, "ms",                                       \
      "of a deleted table, or a partition that was split or merged, all is kept at least so long " \
      "after "                                                                                     \
      "its newest write")

DAEMON_OPTIONS(scrubber_options, "Scrubber", SCRUBBER_OPTIONS)

#endif
