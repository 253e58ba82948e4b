/* Raises the counter of table and group ids in a running cluster (lost_ids.h). */
#include "cluster/admin/records.h"
#include "env/posix/millis.h"
#include "restore/recovery/lost_ids.h"
#include "restore/recovery/recover_plan.h"
#include "restore/recovery/reporter.h"

#include <inttypes.h>
#include <stdio.h>
#include <time.h>

enum {
    RAISE_PATIENCE_MS = 30000,
    RAISE_PAUSE_MS = 100,
};

static tc_err raise_counter(struct records *r, uint64_t *ret_next_id) {
    struct catalog_records counters = {0};
    TC_TRY(catalog_read(&r->catalog, SYSTEM_KIND_COUNTER, &r->arena, &counters));
    uint64_t old = counters.count ? counters.at[0].version : 0;
    *ret_next_id = lost_ids_skip(old, (uint64_t)time(NULL));
    const struct system_record fresh = {.kind = TC_SLICE_LIT(SYSTEM_KIND_COUNTER),
                                        .name = TC_SLICE_LIT("id"),
                                        .version = *ret_next_id};
    return catalog_write(&r->catalog, &fresh, old);
}

uint64_t recover_skip_ids(struct cluster *c, const struct groups *g,
                          const struct recovery_reporter *reporter) {
    uint64_t until_ms = posix_mono_ms() + RAISE_PATIENCE_MS, next_id = 0;
    tc_err err;
    do {
        struct records r;
        err = records_open(&r, c, g);
        if (err == TC_OK)
            err = raise_counter(&r, &next_id);
        records_close(&r);
        if (err == TC_OK)
            return next_id;
        posix_sleep_ms(RAISE_PAUSE_MS);
    } while (posix_mono_ms() < until_ms);
    recovery_error(reporter,
                   "could not advance the counter that assigns new ids (%s). Once the system "
                   "group has a leader, run `tercet recover --skip-ids` before creating any table",
                   tc_err_text(err));
    return 0;
}
