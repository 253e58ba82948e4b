/* Options of tercet-storage (see daemon/options.h for the columns). */
#ifndef TC_SERVICES_STORAGE_OPTIONS_H
#define TC_SERVICES_STORAGE_OPTIONS_H

#include "daemon/options.h"

#define STORAGE_OPTIONS(X)                                                                         \
    X(ADDRS, rpc_advertise, "", 0, 1, "host:port",                                                 \
      "address at which other storage nodes reach this node; if empty, --rpc-listen is used")      \
    X(U64, store_threads, "1", 0, 16, "",                                                          \
      "number of stores in this process, each with its own threads, log and directory; each "      \
      "further store listens on the next port; 0 means one store per four CPUs")                   \
    X(ADDRS, memds, "", 0, 16, "[dns+]host:port,...",                                              \
      "addresses of the metadata (memds) nodes, which receive partition updates")                  \
    X(ADDRS, archiver, "", 0, 16, "[dns+]host:port,...",                                           \
      "addresses of the archivers, which divide the groups and must all use the same archive; "    \
      "if empty, the log is trimmed without being archived")                                       \
    X(U64, wal_segment_bytes, "64M", 16777216, 1073741824, "bytes",                                \
      "size of one segment file of the write-ahead log")                                           \
    X(U64, wal_max_bytes, "4G", 134217728, 1099511627776, "bytes",                                 \
      "maximum size of the write-ahead log; writes are rejected shortly before it is reached")     \
    X(BOOL, allow_archive_gaps, "false", 0, 0, "",                                                 \
      "if the log fills while the archive is down, drop unarchived entries instead of rejecting "  \
      "writes; restores and streams then lack that period; use the same value for all nodes; "     \
      "needs format level 4")                                                                      \
    X(BOOL, temporary_data, "false", 0, 0, "",                                                     \
      "never sync or preallocate files, so that a crash of the machine destroys this node's "      \
      "data; only for test clusters that are deleted when they stop")                              \
    X(U64, wal_cache_bytes, "64M", 0, 17179869184, "bytes",                                        \
      "memory for the newest log entries of all replicas together; the limit excludes entries "    \
      "that are not yet on disk and an overhead of 200 bytes for each entry in the log")           \
    X(U64, cache_bytes, "0", 0, 1099511627776, "bytes",                                            \
      "memory for the pages and unwritten changes of all replicas together; 0 means a quarter "    \
      "of the cgroup's memory limit, or without a limit a sixteenth of the machine's memory but "  \
      "at least 256M; values below 64M count as 64M")                                              \
    X(U64, vector_cache_bytes, "0", 0, 1099511627776, "bytes",                                     \
      "additional memory for the codes that make vector searches fast, which is used only as "     \
      "indexes are searched; 0 means as much as --cache-bytes")                                    \
    X(U64, runs_from_bytes, "4M", 1, 1099511627776, "bytes",                                       \
      "size of a replica's B-tree from which checkpoints write sorted runs instead of pages; "     \
      "applies at format level 3 or higher, and a replica that has runs keeps using them")         \
    X(U64, disk_readers, "32", 1, 256, "",                                                         \
      "B-tree pages that each store may read from the disk at once; one table uses at most three " \
      "quarters of them")                                                                          \
    X(U64, checkpoint_bytes, "64M", 65536, 17179869184, "bytes",                                   \
      "amount of log that one replica writes between two checkpoints")                             \
    X(DURATION, checkpoint_interval_ms, "1m", 100, 3600000, "ms",                                  \
      "maximum time between two checkpoints of a replica that receives writes")                    \
    X(DURATION, segment_age_ms, "5s", 100, 600000, "ms",                                           \
      "age at which committed log entries are sent to the archiver")                               \
    X(DURATION, bundle_age_ms, "2s", 100, 600000, "ms",                                            \
      "age at which committed log entries are sent to the archiver at format level 2 or higher, "  \
      "where the archiver bundles small uploads; if --segment-age-ms is lower, that value is "     \
      "used instead")                                                                              \
    X(U64, segment_bytes, "4M", 65536, 16777216, "bytes",                                          \
      "size at which committed log entries are sent to the archiver, even before "                 \
      "--segment-age-ms has passed")                                                               \
    X(DURATION, shard_age_ms, "4h", 1000, 86400000, "ms",                                          \
      "maximum time for which a shard of a stream stays open; the partition's leader ends the "    \
      "shard after 7/8 to 31/32 of it")                                                            \
    X(DURATION, lease_ms, "1s", 50, 60000, "ms",                                                   \
      "duration of a leader lease; the heartbeat interval and the failure detection timeout are "  \
      "fixed ratios of it")                                                                        \
    X(DURATION, replace_after_ms, "2500ms", 0, 3600000, "ms",                                      \
      "time after which a leader replaces an unreachable member with a log replica; 0 disables "   \
      "this")                                                                                      \
    X(ALIAS, heal_dead_ms, "replace_after_ms", 0, 0, "", "")                                       \
    X(DURATION, learner_orphan_ms, "10s", 1000, 86400000, "ms",                                    \
      "time without a leader after which a replica checks whether it was removed from its group")  \
    X(U64, partition_read_units, "3000", 0, 1000000, "units/s",                                    \
      "maximum read units per second of one partition; 0 means no limit")                          \
    X(U64, partition_write_units, "1000", 0, 1000000, "units/s",                                   \
      "maximum write units per second of one partition; 0 means no limit")                         \
    X(U64, outbox_rows_max, "100000", 1, 10000000, "items",                                        \
      "maximum number of items in one partition with pending global index updates; above it, the " \
      "partition's writes are throttled")                                                          \
    X(DURATION, expiry_delay_ms, "0", 0, 60000, "ms",                                              \
      "time for which a partition expires no item after the write of one whose TTL has passed; "   \
      "meant for test clusters, because steady writes of such items stop expiry")                  \
    X(DURATION, index_wait_ms, "100ms", 0, 1000, "ms",                                             \
      "maximum time that the response to a write waits for the global indexes to be updated; 0 "   \
      "means no waiting")                                                                          \
    X(U64, collection_bytes_max, "10G", 1024, 1099511627776, "bytes",                              \
      "maximum size of an item collection (all items of one partition key and their local index "  \
      "rows); once a collection exceeds this size, writes that grow it are rejected; the "         \
      "setting on the partition's leader applies")                                                 \
    X(U64, deleted_replicas_max, "0", 0, 1000000, "replicas",                                      \
      "number of deleted replicas that each store remembers, so that no delayed request can "      \
      "create them again; 0 means all; set a limit only in a test cluster")                        \
    X(DURATION, push_interval_ms, "3s", 100, 600000, "ms",                                         \
      "interval at which this node resends the table records and a rotating subset of the "        \
      "partition records to memds, in case an update was lost")                                    \
    X(U64, disk_no_replicas_permille, "850", 30, 1000, "permille",                                 \
      "disk usage, in thousandths, at which this node accepts no new replicas")                    \
    X(U64, disk_no_leaders_permille, "900", 30, 1000, "permille",                                  \
      "disk usage, in thousandths, at which this node transfers its leaderships to other nodes")   \
    X(U64, disk_no_writes_permille, "950", 30, 1000, "permille",                                   \
      "disk usage, in thousandths, at which this node rejects client writes; deletes and log "     \
      "trimming continue")                                                                         \
    X(U64, disk_ample_bytes, "16G", 0, 1125899906842624, "bytes",                                  \
      "free disk space above which the three --disk-no-*-permille thresholds do not apply")        \
    X(DURATION, disk_slow_write_ms, "200ms", 1, 60000, "ms",                                       \
      "a log write that takes at least this long counts as slow")                                  \
    X(DURATION, disk_slow_window_ms, "10s", 100, 600000, "ms",                                     \
      "if log writes are slow for half of this window, the node transfers its leaderships to "     \
      "other nodes")                                                                               \
    X(DURATION, disk_slow_drain_ms, "10m", 1000, 86400000, "ms",                                   \
      "if the disk stays slow for this long, the store asks autoadmin to drain it")                \
    X(STRING, disk_failure_dir, "", 0, 400, "directory",                                           \
      "directory on another disk in which failures of the data disk are also recorded, so that "   \
      "the node still knows about the failures after a restart")                                   \
    X(ALIAS, suspect_dir, "disk_failure_dir", 0, 0, "", "")                                        \
    X(DURATION, drain_ms, "5s", 0, 600000, "ms",                                                   \
      "time allowed at shutdown for transferring leaderships and starting checkpoints")

DAEMON_OPTIONS(storage_options, "Storage", STORAGE_OPTIONS)

#endif
