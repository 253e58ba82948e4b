/* Options of tercet-archiver (see daemon/options.h for the columns). */
#ifndef TC_SERVICES_ARCHIVER_OPTIONS_H
#define TC_SERVICES_ARCHIVER_OPTIONS_H

#include "daemon/options.h"

#define ARCHIVER_OPTIONS(X)                                                                        \
    X(STRING, archive, "", 0, 1024, "URL",                                                         \
      "location of the archive, which stores log segments and manifests: dir:PATH or "             \
      "s3://BUCKET/PREFIX?endpoint=URL")                                                           \
    X(BOOL, lock_archive, "true", 0, 0, "",                                                        \
      "refuse to start if another archiver uses the same archive directory (dir:PATH)")            \
    X(BOOL, compress, "true", 0, 0, "", "compress segments with zstd")                             \
    X(DURATION, bundle_wait_ms, "3s", 10, 60000, "ms",                                             \
      "how long the archiver collects small batches of log entries before it stores them in one "  \
      "bundle")                                                                                    \
    X(U64, bundle_hold_bytes, "128M", 1048576, 17179869184, "bytes",                               \
      "memory for log entries that are archived only in bundles; above this limit, the entries "   \
      "of the largest groups are rewritten as segments")                                           \
    X(DURATION, trim_delay_ms, "1h", 0, 2592000000, "ms",                                          \
      "how long an obsolete bundle is kept, so that its readers can finish")                       \
    X(BOOL, reset_lost_archive, "false", 0, 0, "",                                                 \
      "start a new archive for each group whose archive is permanently lost; set this for one "    \
      "run only")                                                                                  \
    X(ALIAS, begin_anew, "reset_lost_archive", 0, 0, "", "")                                       \
    X(U64, queue_bytes, "256M", 1048576, 17179869184, "bytes",                                     \
      "memory for log segments that wait to be archived; above this limit, replicas are told to "  \
      "retry later")

DAEMON_OPTIONS(archiver_options, "Archiver", ARCHIVER_OPTIONS)

#endif
