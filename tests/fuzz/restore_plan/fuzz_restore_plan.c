/* Decodes arbitrary bytes as a restore plan, both as the entire object and as the message in an
 * object with a valid checksum. A plan that decodes is then run against an empty archive. */
#include "base/assert.h"
#include "engine/archive/plan.h"
#include "env/sim/sim.h"
#include "restore/plan/plan.h"
#include "scrub/lineage/lineage.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void follow_plan(const Tercet__Pb__RestorePlan *plan) {
    struct sim_fs *fs = sim_fs_new(1);
    struct scrub_env env = {.fs = sim_fs_fs(fs), .dir = "d"};
    struct lineage *m = NULL;
    struct reference *rows = NULL;
    struct tc_buf why = {0};
    TC_ASSERT(tc_fs_mkdir(env.fs, "d") == TC_OK);
    TC_ASSERT(objstore_dir_new(env.fs, "d", &env.store) == TC_OK);
    tc_err err = lineage_open_plan(&env, plan, &m);
    while (err == TC_OK)
        err = lineage_next(m, &rows, &why);
    lineage_free(m);
    tc_buf_deinit(&why);
    objstore_free(env.store);
    sim_fs_free(fs);
}

static void decode_plan(struct tc_slice object) {
    Tercet__Pb__RestorePlan *plan = NULL;
    if (restore_plan_decode(object, &plan) == TC_OK)
        follow_plan(plan);
    restore_plan_free(plan);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    struct tc_buf object = {0};
    decode_plan(tc_slice(data, size));
    if (archive_plan_encode(tc_slice(data, size), /* compress= */ false, &object) == TC_OK)
        decode_plan(tc_buf_slice(&object));
    tc_buf_deinit(&object);
    return 0;
}
