/* An in-memory object store that measures the cost of manifests, and helpers that fill their
 * lists. */
#ifndef TEST_ARCHIVE_SEALED_METER_H
#define TEST_ARCHIVE_SEALED_METER_H

#include "count.h"
#include "engine/archive/manifest.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#define OK(expr) assert_int_equal((expr), TC_OK)

#define RUNS_PREFIX "groups/0000000000000007/manifest-runs/"

enum {
    GROUP = 7,
};

struct meter {
    struct objstore store;
    struct count_store inner;
    uint64_t manifest_bytes; /* written: versions and runs */
    uint64_t run_reads;
    /* Called before each request, except those that the hook makes itself. If it returns false, the
     * request fails. May be NULL. */
    bool (*before)(void *user);
    void *user;
};

void meter_init(struct meter *m);
void meter_deinit(struct meter *m);

/* Append references of one-entry segments. No objects are stored for them. */
void add_segments(struct archive_manifest *m, size_t count);
/* Append a snapshot at the end of the log, unless there is one. */
void add_snapshot(struct archive_manifest *m);
/* Replace count segments from position at on by a cut and wastes, as trimming does. */
void cut_segments(struct archive_manifest *m, size_t at, size_t count);
void forget_wastes(struct archive_manifest *m, size_t count);
/* A hash of everything in the manifest but its version. */
uint64_t content_hash(struct archive_manifest *m);

int window_tests(void);
int writer_tests(void);

#endif
