#include "engine/store/global/row.h"

#include "base/probe.h"
#include "engine/store/group/group.h"
#include "engine/store/group/hybrid_time.h"
#include "engine/store/group/seal.h"
#include "engine/store/replica/reading.h"
#include "engine/store/request/leader_write.h"

#include <inttypes.h>

tc_err store__global_row_write(struct replica *r, struct global_group row, uint64_t *ret_index) {
    struct tc_buf value = {0};
    row.group_id = r->group_id;
    row.generation = store__replication_generation(r);
    global_group_encode(&row, &value);
    const struct entry_mutation m = {ENTRY_PUT, global_group_key(), tc_buf_slice(&value)};
    r->group.replication.proposing = true;
    tc_err err =
        store__leader_write(r, &m, 1, store__hybrid_time_next(r), /* if_room= */ true, ret_index);
    r->group.replication.proposing = false;
    tc_buf_deinit(&value);
    TC_TRY(err);
    r->group.replication.proposed_index = *ret_index;
    TC_TRACE(&r->store->env.trace,
             "g%" PRIu64 " epoch %" PRIu64 " phase %d%s -> replication row at %" PRIu64,
             r->group_id, row.epoch, (int)row.phase, row.suspect ? " suspect" : "", *ret_index);
    return TC_OK;
}

static tc_err load_row(struct replica *r) {
    if (store__replication_is_loaded(r))
        return store__replication_load(r);
    if (store__task_waits(r, STORE_TASK_GLOBAL))
        return TC_EPENDING;
    struct store_attempt attempt = store__task_begin(r, STORE_TASK_GLOBAL);
    tc_err err = store__replication_load(r);
    (void)store__task_end(&attempt);
    return err;
}

void store__global_row_tick(struct replica *r) {
    uint64_t index = 0;
    if (store__replication_is_absent(r) || !store__group_leads(r) || r->status.seal_index != 0 ||
        load_row(r) != TC_OK || r->group.replication.row.phase == GLOBAL_REGIONAL)
        return;
    (void)store__seal_check_ancestors(r);
    if (!store__replication_holds_log(r))
        return;
    TC_PROBE("global: a recovered group logs that it is suspect");
    /* After a failure, a later tick tries again. */
    TC_IGNORE(store__global_row_write(r, store__replication_newest(r), &index));
}
