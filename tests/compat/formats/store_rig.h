/* A single store on a simulated disk, with one group and predictable items. */
#ifndef TEST_COMPAT_STORE_RIG_H
#define TEST_COMPAT_STORE_RIG_H

#include "golden.h"

#include "engine/store/store.h"
#include "env/sim/sim.h"

enum {
    GID = 7,
    ITEMS = 40,
    WAL_SEGMENT = 4 << 20,
};

struct rig {
    struct sim_fs *disk;
    struct sim_clock clock;
    struct tc_prng prng;
    struct store_env env;
    struct store *store;
    struct tc_buf reply;
    tc_err reply_err;
    bool replied;
};

void rig_init(struct rig *r);
void rig_open(struct rig *r);
void rig_deinit(struct rig *r);
void rig_run(struct rig *r, uint64_t ms);
void rig_make_key(struct tc_buf *out, int i);
void rig_make_item(struct tc_buf *out, int i);
void rig_put_item(struct rig *r, int i);
void rig_check_item(struct rig *r, int i);
void rig_create_group(struct rig *r);

#endif
