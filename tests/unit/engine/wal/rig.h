/* A test fixture with a WAL on a simulated disk and its model. Also declares the tests in
 * test_damage.c and test_encryption.c. */
#ifndef TEST_WAL_RIG_H
#define TEST_WAL_RIG_H

#include "model.h"

#include "crypto/ring.h"

enum {
    SEGMENT = 64 * 1024,
};

struct rig {
    struct sim_fs *disk;
    struct wal *wal;
    struct model model;
    struct tc_prng prng;
    uint64_t acked_lsn;
    struct crypto_ring *ring; /* NULL for a plain log */
    struct crypto_random_seeded random;
};

/* Whether new rigs start with a ring. */
extern bool rig_encrypts;

struct wal_options rig_options(struct rig *r);
struct rig *rig_new(uint64_t seed);
void rig_free(struct rig *r);
void rig_reopen(struct rig *r);
/* Write one batch. Returns false if the write failed. */
bool rig_write_batch(struct rig *r);
void rig_prepare_segment(struct rig *r);
/* Give the log a ring, or add a generation to its ring. */
void rig_rotate(struct rig *r);
/* Make room as a store would: trim everything durable, copy forward what is left. */
void rig_free_space(struct rig *r);
/* Run random operations. Returns false if the machine crashed or a write failed. */
bool rig_run(struct rig *r, int steps);
/* Simulate a power failure, recover, and check all acknowledged records against the model. */
void rig_crash_and_check(struct rig *r);
/* Append one entry with deterministic content and return its lsn. */
uint64_t rig_append_one(struct rig *r, uint64_t group_id, uint64_t idx, uint32_t len);

void test_bit_rot_is_always_detected(void **state);
void test_damaged_body_is_reported_and_repaired(void **state);
void test_later_batch_proves_acknowledgment(void **state);
void test_remains_of_torn_batch_are_ignored(void **state);
void test_damaged_head_is_read_by_tail(void **state);
void test_loss_of_both_frames_is_reported(void **state);
void test_damaged_state_is_lost_until_newer(void **state);
void test_segment_header_may_rot(void **state);
void test_lost_segment_is_reported(void **state);
void test_ineffective_sync_is_detected(void **state);
void test_segment_left_by_crashed_process(void **state);

void test_bad_tag_never_cuts_the_log(void **state);
void test_wrong_ring_changes_nothing(void **state);
void test_misdirected_batch_is_damage(void **state);
void test_stray_batch_of_another_log_is_ignored(void **state);
void test_file_without_slot_is_deleted_unless_needed(void **state);
void test_idle_log_is_rekeyed(void **state);
void test_log_with_all_files_is_rekeyed(void **state);
void test_rekeying_survives_crashes(void **state);

#endif
