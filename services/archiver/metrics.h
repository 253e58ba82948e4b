/* Metrics of tercet-archiver (see daemon/metrics.h for the columns). An offer is a request from a
 * storage replica: it uploads log entries, submits hashes to verify, or asks where the group's
 * archived log ends. */
#ifndef TC_SERVICES_ARCHIVER_METRICS_H
#define TC_SERVICES_ARCHIVER_METRICS_H

#include "daemon/metrics.h"

#define ARCHIVER_METRICS(X)                                                                        \
    X(COUNTER, offers_total, "", "", "offers (log uploads, hash checks and queries) processed")    \
    X(COUNTER, segments_total, "", "", "segments archived")                                        \
    X(COUNTER, segment_bytes_total, "bytes", "", "bytes written in segment objects")               \
    X(COUNTER, bundles_total, "", "",                                                              \
      "bundles written; a bundle holds small batches of log entries from many groups")             \
    X(COUNTER, bundle_bytes_total, "bytes", "", "bytes written in bundles")                        \
    X(COUNTER, bundled_runs_total, "", "", "batches of log entries archived in bundles")           \
    X(COUNTER, bundles_damaged_total, "", "",                                                      \
      "times that a bundle was missing or unreadable at startup; should be zero")                  \
    X(COUNTER, trims_failed_total, "", "", "failed attempts to delete obsolete bundles")           \
    X(COUNTER, entries_total, "", "", "log entries archived")                                      \
    X(COUNTER, entries_read_total, "", "",                                                         \
      "archived log entries sent to replicas that could not get them from a peer")                 \
    X(COUNTER, ranges_verified_total, "", "",                                                      \
      "log ranges in which a replica was verified to match the archive")                           \
    X(COUNTER, replicas_differ_total, "", "",                                                      \
      "log ranges in which a replica differs from an intact archive; should be zero")              \
    X(COUNTER, archive_damaged_total, "", "", "archived objects found damaged; should be zero")    \
    X(COUNTER, entries_refused_total, "", "",                                                      \
      "uploads rejected because a log entry failed validation")                                    \
    X(COUNTER, holes_refused_total, "", "",                                                        \
      "uploads that did not start directly after the last archived entry")                         \
    X(COUNTER, listings_refused_total, "", "",                                                     \
      "object store listings rejected because they lack entries that a storage node knows to be "  \
      "archived")                                                                                  \
    X(COUNTER, gaps_total, "", "", "uploads that continue an archived log after a gap")            \
    X(COUNTER, lines_given_up_total, "", "",                                                       \
      "times that a restore or forced recovery discarded the end of a group's archived log")       \
    X(COUNTER, restores_seen_total, "", "",                                                        \
      "restores after which the archiver reloaded the archive")                                    \
    X(COUNTER, rejected_total, "", "",                                                             \
      "offers rejected because the group's log is not a continuation of its archived log")         \
    X(COUNTER, foreign_offers_total, "", "",                                                       \
      "offers rejected because the archive belongs to another cluster")                            \
    X(COUNTER, races_lost_total, "", "",                                                           \
      "manifest and bundle writes that lost a race with another process")                          \
    X(COUNTER, refused_total, "", "",                                                              \
      "offers rejected because they were malformed or the queue was full")                         \
    X(COUNTER, failed_total, "", "", "offers not archived because the object store failed")        \
    X(COUNTER, groups_forgotten_total, "", "",                                                     \
      "groups whose cached state was dropped because they were idle or had ended")                 \
    X(GAUGE, groups, "", "", "groups whose state is cached")                                       \
    X(GAUGE, trim_failing, "", "", "1 if the latest attempt to delete obsolete bundles failed")    \
    X(GAUGE, late_groups, "", "", "groups whose latest upload could not be archived")              \
    X(GAUGE, late_seconds, "seconds", "",                                                          \
      "how long archiving has been failing, for the group that has been failing longest")          \
    X(GAUGE, encryption_incomplete, "", "",                                                        \
      "1 if the archive is encrypted, but may still hold plain objects")                           \
    X(GAUGE, queued_bytes, "bytes", "", "size of the offers in the queue")                         \
    X(HISTOGRAM, offer_seconds, "seconds", "", "time to respond to one offer")

DAEMON_METRICS(archiver_metrics, "archiver", ARCHIVER_METRICS)

#endif
