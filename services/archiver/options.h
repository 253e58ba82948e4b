/* Options of tercet-archiver (see daemon/options.h for the columns). */
#ifndef TC_SERVICES_ARCHIVER_OPTIONS_H
#define TC_SERVICES_ARCHIVER_OPTIONS_H

#include "daemon/options.h"

#define ARCHIVER_OPTIONS(X)                                                                        \
    X(STRING, archive, "", 0, 1024, "URL",                                                         \
      "where segments and manifests are kept: dir:PATH or s3://BUCKET/PREFIX?endpoint=URL")        \
    X(BOOL, lock_archive, "true", 0, 0, "",                                                        \
      "refuse to start if another archiver uses the same dir: archive")                            \
    X(BOOL, compress, "true", 0, 0, "", "compress segments with zstd")                             \
    X(DURATION, bundle_wait_ms, "3s", 10, 60000, "ms",                                             \
      "short runs of log are collected for so long and stored together")                           \
    X(U64, bundle_hold_bytes, "128M", 1048576, 17179869184, "bytes",                               \
      "log in memory that stands in bundles; beyond, groups get segments of their own")            \
    X(BOOL, begin_anew, "false", 0, 0, "",                                                         \
      "groups whose archive is lost for good begin a new one; set it for one run only")            \
    X(U64, queue_bytes, "256M", 1048576, 17179869184, "bytes",                                     \
      "offers waiting for the archive; beyond, replicas are told to come again")

DAEMON_OPTIONS(archiver_options, "Archiver", ARCHIVER_OPTIONS)

#endif
