#include "restore/plan/plan.h"

#include "base/crc32c.h"
#include "engine/archive/plan.h"
#include "proto/bytes.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

tc_err restore_plan_store(struct objstore *store, struct tc_slice backup_id,
                          const Tercet__Pb__RestorePlan *plan,
                          char ret_key[OBJSTORE_KEY_BYTES_MAX + 1]) {
    struct tc_buf packed = {0}, object = {0};
    proto_append(&packed, &plan->base);
    tc_err err = archive_plan_encode(tc_buf_slice(&packed), /* compress= */ true, &object);
    (void)snprintf(ret_key, OBJSTORE_KEY_BYTES_MAX + 1, RESTORE_PLAN_PREFIX "%.*s-%08" PRIx32,
                   TC_SLICE_ARGS(backup_id), tc_crc32c(0, packed.data, packed.len));
    if (err == TC_OK)
        err = objstore_put(store, ret_key, tc_buf_slice(&object));
    if (err == TC_EEXISTS) { /* an earlier copy of this plan is damaged */
        err = objstore_remove(store, ret_key);
        if (err == TC_OK)
            err = objstore_put(store, ret_key, tc_buf_slice(&object));
    }
    tc_buf_deinit(&packed);
    tc_buf_deinit(&object);
    return err;
}

static tc_err decode_plan(struct tc_slice object, uint32_t *ret_crc,
                          Tercet__Pb__RestorePlan **ret_plan) {
    struct tc_buf scratch = {0};
    struct tc_slice packed;
    Tercet__Pb__RestorePlan *plan = NULL;
    if (archive_plan_decode(object, &scratch, &packed) == TC_OK) {
        plan = tercet__pb__restore_plan__unpack(NULL, packed.len, packed.data);
        *ret_crc = tc_crc32c(0, packed.data, packed.len);
    }
    tc_buf_deinit(&scratch);
    if (plan == NULL || plan->table == NULL) {
        restore_plan_free(plan);
        return TC_ECORRUPT;
    }
    *ret_plan = plan;
    return TC_OK;
}

tc_err restore_plan_decode(struct tc_slice object, Tercet__Pb__RestorePlan **ret_plan) {
    uint32_t crc = 0;
    return decode_plan(object, &crc, ret_plan);
}

/* An intact plan under another plan's key would pin the wrong objects. */
static tc_err decode_plan_for_key(const char *key, struct tc_slice object,
                                  Tercet__Pb__RestorePlan **ret_plan) {
    Tercet__Pb__RestorePlan *plan = NULL;
    const char *suffix = strrchr(key, '-');
    uint32_t crc = 0;
    TC_TRY(decode_plan(object, &crc, &plan));
    if (suffix == NULL || strtoul(suffix + 1, NULL, 16) != crc) {
        restore_plan_free(plan);
        return TC_ECORRUPT;
    }
    *ret_plan = plan;
    return TC_OK;
}

tc_err restore_plan_load(struct objstore *store, const char *key,
                         Tercet__Pb__RestorePlan **ret_plan) {
    struct tc_buf object = {0};
    tc_err err = objstore_get(store, key, &object);
    if (err == TC_OK)
        err = decode_plan_for_key(key, tc_buf_slice(&object), ret_plan);
    tc_buf_deinit(&object);
    return err == TC_ENOTFOUND ? TC_ECORRUPT : err;
}

void restore_plan_free(Tercet__Pb__RestorePlan *plan) {
    if (plan)
        tercet__pb__restore_plan__free_unpacked(plan, NULL);
}
