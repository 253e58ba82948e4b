/* Metrics of tercet-storage (see daemon/metrics.h for the columns). */
#ifndef TC_SERVICES_STORAGE_METRICS_H
#define TC_SERVICES_STORAGE_METRICS_H

#include "daemon/metrics.h"

#define STORAGE_METRICS(X)                                                                         \
    X(COUNTER, gets_total, "", "", "item reads served")                                            \
    X(COUNTER, writes_total, "", "", "writes that this node proposed as leader")                   \
    X(COUNTER, applied_total, "", "", "log entries applied, as leader or follower")                \
    X(COUNTER, expired_total, "", "", "items deleted because their TTL expired")                   \
    X(COUNTER, conditions_failed_total, "", "",                                                    \
      "writes rejected because their condition was false")                                         \
    X(COUNTER, repeats_total, "", "",                                                              \
      "requests that a router retried and whose result was already in the log")                    \
    X(COUNTER, ranges_total, "", "", "range requests served")                                      \
    X(COUNTER, page_reads_total, "", "", "B-tree pages read from the disk by reader threads")      \
    X(COUNTER, log_reads_total, "", "",                                                            \
      "batches of old log entries read from the disk by reader threads")                           \
    X(COUNTER, requests_parked_total, "", "",                                                      \
      "requests that waited for a page from the disk, or paused to let other work run")            \
    X(COUNTER, refused_cold_total, "", "",                                                         \
      "requests rejected because too many were waiting for the disk, or for too long; routers "    \
      "retry them")                                                                                \
    X(COUNTER, pages_cut_short_total, "", "",                                                      \
      "pages of a Query, Scan or vector search that ended early because the disk was too slow")    \
    X(COUNTER, searches_total, "", "", "vector searches served, counted for each partition")       \
    X(COUNTER, search_codes_total, "", "", "codes in memory that vector searches compared")        \
    X(COUNTER, search_rows_scanned_total, "", "",                                                  \
      "rows that vector searches read because their codes were not in memory; if this keeps "      \
      "rising, raise --vector-cache-bytes")                                                        \
    X(COUNTER, search_rows_rescored_total, "", "",                                                 \
      "rows that vector searches read to get the exact scores of candidates")                      \
    X(HISTOGRAM, cold_read_seconds, "seconds", "", "time that a reader thread took for one read")  \
    X(GAUGE, reads_running, "", "", "reads that reader threads are making now")                    \
    X(GAUGE, reads_queued, "", "", "pages that wait for a reader thread")                          \
    X(GAUGE, parked_requests, "", "", "requests that wait for a page or for their next turn")      \
    X(COUNTER, throttled_total, "", "", "requests throttled by a partition's throughput limit")    \
    X(COUNTER, throttled_node_total, "", "",                                                       \
      "requests throttled because this node or one of its followers is overloaded")                \
    X(COUNTER, refused_full_total, "", "",                                                         \
      "writes rejected because the log is full, which happens when archiving falls behind")        \
    X(COUNTER, unarchived_dropped_total, "", "",                                                   \
      "log entries that a full log has dropped before they were archived (--allow-archive-gaps)")  \
    X(COUNTER, refused_disk_total, "", "",                                                         \
      "writes rejected because the disk is full; deletes are still accepted")                      \
    X(COUNTER, disk_leaders_given_total, "", "",                                                   \
      "leaderships transferred to other nodes because the disk is full, slow or failing")          \
    X(COUNTER, restored_total, "", "",                                                             \
      "log entries fetched from the archive because no replica had them")                          \
    X(COUNTER, log_rot_total, "", "", "log entries that were found corrupt and fetched again")     \
    X(COUNTER, refused_busy_total, "", "",                                                         \
      "request batches rejected because the store thread's mailbox was full")                      \
    X(COUNTER, messages_in_total, "", "", "replication messages received")                         \
    X(COUNTER, messages_dropped_total, "", "",                                                     \
      "replication messages dropped because they failed validation")                               \
    X(COUNTER, messages_out_total, "", "", "replication messages sent")                            \
    X(COUNTER, beats_in_total, "", "", "heartbeats received from other nodes")                     \
    X(COUNTER, beats_out_total, "", "", "heartbeats sent to other nodes")                          \
    X(COUNTER, batches_total, "", "", "log batches written and synced to disk")                    \
    X(COUNTER, compactions_total, "", "", "compactions of sorted runs completed")                  \
    X(COUNTER, compactions_postponed_total, "", "",                                                \
      "compactions postponed because the disk had no room for their result")                       \
    X(GAUGE, sorted_runs, "", "", "sorted runs of all replicas")                                   \
    X(GAUGE, replicas_congested, "", "",                                                           \
      "replicas with so many sorted runs that their writes wait for a compaction")                 \
    X(GAUGE, tree_file_bytes, "bytes", "", "size of the B-trees and sorted runs of all replicas")  \
    X(COUNTER, checkpoints_total, "", "", "B-tree checkpoints completed")                          \
    X(COUNTER, snapshots_sent_total, "", "", "replica snapshots sent to other nodes")              \
    X(COUNTER, snapshots_installed_total, "", "",                                                  \
      "replica snapshots received from other nodes and installed")                                 \
    X(COUNTER, copy_bytes_out_total, "bytes", "", "bytes of replica snapshots sent")               \
    X(COUNTER, copy_bytes_in_total, "bytes", "", "bytes of replica snapshots received")            \
    X(COUNTER, log_replicas_added_total, "", "",                                                   \
      "log replicas added to groups that this node leads")                                         \
    X(COUNTER, heals_done_total, "", "",                                                           \
      "log replicas promoted to storage replicas in groups that this node leads")                  \
    X(COUNTER, replicas_left_total, "", "",                                                        \
      "replicas deleted after they learned that they had been removed from their group")           \
    X(GAUGE, groups_short, "", "",                                                                 \
      "groups led by this node that have fewer than three durable copies of their log")            \
    X(GAUGE, replicas_leaderless, "", "",                                                          \
      "replicas on this node that have had no leader for three lease periods; either their "       \
      "groups are unavailable or this node is cut off from all others")                            \
    X(GAUGE, leaderless_seconds, "seconds", "",                                                    \
      "time without a leader, for the replica on this node that has been leaderless the longest")  \
    X(GAUGE, replicas_rolled_back, "", "",                                                         \
      "replicas fenced because this node runs on an old copy of its data directory")               \
    X(GAUGE, replicas_diverged, "", "",                                                            \
      "replicas fenced because a member of their group voted from an old copy of its data")        \
    X(GAUGE, replicas_behind_archive, "", "",                                                      \
      "replicas whose groups lack log entries that the archive has")                               \
    X(GAUGE, replicas_with_archive_gap, "", "",                                                    \
      "replicas whose groups cannot be restored until the archive has a snapshot after a gap")     \
    X(GAUGE, heals_running, "", "",                                                                \
      "groups led by this node that are changing their members or healing a replica")              \
    X(GAUGE, log_replicas, "", "", "replicas on this node that store only the log")                \
    X(COUNTER, damage_found_total, "", "", "replicas found damaged; /status has the details")      \
    X(COUNTER, time_regressions_total, "", "",                                                     \
      "applied log entries whose timestamp was not later than the previous entry's")               \
    X(COUNTER, index_rows_sent_total, "", "",                                                      \
      "global index rows sent by table partitions that this node leads")                           \
    X(COUNTER, index_rows_taken_total, "", "",                                                     \
      "global index rows written by index partitions that this node leads")                        \
    X(COUNTER, index_refused_total, "", "",                                                        \
      "batches of index rows that were partly or fully rejected because the index was throttled "  \
      "or unavailable")                                                                            \
    X(COUNTER, global_rows_sent_total, "", "", "rows of global tables read for other regions")     \
    X(COUNTER, global_rows_taken_total, "", "",                                                    \
      "rows from other regions written by this node as leader")                                    \
    X(COUNTER, global_rows_ignored_total, "", "",                                                  \
      "rows from other regions that were not newer than the stored item")                          \
    X(COUNTER, global_rows_deferred_total, "", "",                                                 \
      "rows from other regions that had to be sent again")                                         \
    X(COUNTER, global_versions_deleted_total, "", "",                                              \
      "version rows of global tables deleted as obsolete")                                         \
    X(COUNTER, global_items_purged_total, "", "",                                                  \
      "items deleted before a replica of a global table was filled")                               \
    X(COUNTER, outbox_paid_total, "", "", "writes whose global index updates have all completed")  \
    X(GAUGE, transaction_locks, "", "", "items locked by transactions")                            \
    X(GAUGE, transaction_age_seconds, "seconds", "", "age of the oldest transaction lock")         \
    X(GAUGE, outbox_rows, "", "", "writes with pending global index updates")                      \
    X(GAUGE, outbox_age_ms, "ms", "",                                                              \
      "age of the oldest known write with pending global index updates")                           \
    X(COUNTER, elections_total, "", "",                                                            \
      "elections that this node started because it heard from no leader")                          \
    X(COUNTER, elections_by_choice_total, "", "",                                                  \
      "elections that this node started because a leader resigned or a partition split")           \
    X(HISTOGRAM, log_write_seconds, "seconds", "", "time to write and sync one log batch")         \
    X(GAUGE, archive_late_seconds, "seconds", "",                                                  \
      "how long the oldest unarchived log entry has waited, among the groups that this node "      \
      "leads")                                                                                     \
    X(GAUGE, busy_permille, "permille", "",                                                        \
      "share of the last minute that the store was busy, in thousandths")                          \
    X(GAUGE, busiest_partition_permille, "permille", "",                                           \
      "the part of tercet_storage_busy_permille that is due to the store's busiest partition")     \
    X(GAUGE, extra_refused_permille, "permille", "",                                               \
      "share of extra demand that this node lacks the capacity to serve, in thousandths; extra "   \
      "demand is traffic above the tables' provisioned throughput")                                \
    X(GAUGE, promises_refused_permille, "permille", "",                                            \
      "share of the provisioned throughput that this node lacks the capacity to serve, in "        \
      "thousandths; above 0, the node is overcommitted")                                           \
    X(GAUGE, replicas, "", "", "replicas on this node")                                            \
    X(GAUGE, replicas_led, "", "", "replicas on this node that are leaders")                       \
    X(GAUGE, replicas_quiet, "", "",                                                               \
      "replicas of quiet groups, which rely on node heartbeats instead of sending their own")      \
    X(GAUGE, replicas_active, "", "", "replicas that are processed on every tick")                 \
    X(GAUGE, disk_used_permille, "permille", "", "usage of the data disk, in thousandths")         \
    X(GAUGE, disk_fill, "", "",                                                                    \
      "disk usage level: 0 normal, 1 accepts no new replicas, 2 gives up leaderships, 3 rejects "  \
      "client writes")                                                                             \
    X(GAUGE, disk_slow, "", "",                                                                    \
      "1 while log writes are so slow that this node transfers its leaderships away")              \
    X(GAUGE, disk_write_outstanding_ms, "ms", "",                                                  \
      "age of the log write in progress, or 0 if there is none")                                   \
    X(GAUGE, disk_errors_day, "", "", "disk writes and syncs that failed in the last 24 hours")    \
    X(GAUGE, disk_draining, "", "", "1 while this store asks autoadmin to drain it")               \
    X(GAUGE, clock_offset_seconds, "seconds", "",                                                  \
      "lower bound on how far this node's clock is ahead of the other nodes' clocks; negative "    \
      "if it is behind")                                                                           \
    X(GAUGE, clock_wrong, "", "",                                                                  \
      "1 while this node's clock disagrees with the other nodes' clocks, in which case the node "  \
      "uses their time; 0 if the clocks agree or there are no other nodes")                        \
    X(GAUGE, memory_budget_bytes, "bytes", "",                                                     \
      "memory limit for B-tree pages, set by --cache-bytes")                                       \
    X(GAUGE, memory_page_bytes, "bytes", "", "memory used by the B-tree pages of all replicas")    \
    X(GAUGE, memory_dirty_bytes, "bytes", "",                                                      \
      "memory used by B-tree pages that a checkpoint has yet to write")                            \
    X(GAUGE, memory_log_bytes, "bytes", "", "memory used by log entries")                          \
    X(GAUGE, memory_vector_budget_bytes, "bytes", "",                                              \
      "memory limit for the codes of vector indexes, set by --vector-cache-bytes")                 \
    X(GAUGE, memory_vector_bytes, "bytes", "", "memory used by the codes of vector indexes")       \
    X(GAUGE, key_generation, "", "",                                                               \
      "generation of the key that encrypts new data, or 0 without encryption")                     \
    X(GAUGE, plain_stores, "", "", "stores on this node that may hold unencrypted data")           \
    X(GAUGE, rekey_pending, "", "",                                                                \
      "log segments, descriptors and trees that have yet to be rewritten with the newest key")     \
    X(GAUGE, rekey_stalled_seconds, "seconds", "",                                                 \
      "time since the rewriting with the newest key last made progress, or 0 if nothing is "       \
      "pending")                                                                                   \
    X(GAUGE, key_rings_failing, "", "",                                                            \
      "stores on this node whose last attempt to create or change their key ring failed")          \
    X(GAUGE, open_trees, "", "", "open B-tree files")                                              \
    X(GAUGE, mailbox_count, "", "", "batches waiting for the store thread")

DAEMON_METRICS(storage_metrics, "storage", STORAGE_METRICS)

#endif
