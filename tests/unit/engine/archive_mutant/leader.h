/* Leaders with logs of their own, which talk to an intake as storage nodes do. */
#ifndef TEST_ARCHIVE_MUTANT_LEADER_H
#define TEST_ARCHIVE_MUTANT_LEADER_H

#include "engine/intake/intake.h"
#include "env/sim/sim.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#define OK(expr) assert_int_equal((expr), TC_OK)

enum {
    LEADER_LOG_MAX = 128,
};

/* Copy the struct to take a backup of the log. */
struct leader {
    uint64_t group_id;
    uint64_t cluster_id;
    uint32_t format_level;
    enum objstore_encryption encryption;
    uint64_t generation;
    uint64_t last;
    uint64_t archived; /* as acknowledged */
    uint64_t imported; /* a restore brought the log back up to here */
    struct {
        uint64_t ballot;
        uint64_t body; /* 0: a LEAD entry, which is the same in every cluster */
        uint64_t chain;
    } log[LEADER_LOG_MAX];
    char rejection[INTAKE_WHY_BYTES_MAX]; /* of the last reply */
};

struct archive {
    struct sim_fs *disk;
    struct objstore *store;
};

struct archive archive_new(uint64_t seed);
void archive_free(struct archive *a);
/* Create an intake that is configured as in the daemon. */
struct intake *archiver_new(const struct archive *a);
/* Return true if a new reader finds the leader's log in the archive, up to index exactly. */
bool archive_ends_at(const struct archive *a, const struct leader *l, uint64_t index);
/* A hash of all keys in the archive. */
uint64_t archive_keys(const struct archive *a);

/* Create a leader whose log has one LEAD entry. */
struct leader leader_new(uint64_t group_id, uint64_t cluster_id);
/* Append a write that no other log has. */
void leader_write(struct leader *l);
/* Query the archive's end and upload the entries after it. If the log does not have the archive's
 * last entry, report that to the intake and return TC_ESTALE. */
tc_err leader_archive(struct leader *l, struct intake *in);
/* Upload the entries from `first` on, without a query. The reply may be deferred. */
tc_err leader_offer(struct leader *l, struct intake *in, uint64_t first,
                    struct intake_reply *ret_reply);
/* Rewind the log and the archive to index, as `tercet restore` does in a process of its own. */
void leader_restore(struct leader *l, const struct archive *a, uint64_t index);

int restore_tests(void);
int identity_tests(void);
int durability_tests(void);

#endif
