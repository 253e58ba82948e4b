/* A test fixture with a WAL on a simulated disk and its model. Also declares the tests in
 * test_damage.c. */
#ifndef TEST_WAL_RIG_H
#define TEST_WAL_RIG_H

#include "model.h"

enum {
    SEGMENT = 64 * 1024,
};

struct rig {
    struct sim_fs *disk;
    struct wal *wal;
    struct model model;
    struct tc_prng prng;
    uint64_t acked_lsn;
};

struct wal_options rig_options(void);
struct rig *rig_new(uint64_t seed);
void rig_free(struct rig *r);
void rig_reopen(struct rig *r);
/* Write one batch. Returns false if the write failed. */
bool rig_write_batch(struct rig *r);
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

#endif
