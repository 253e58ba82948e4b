#include "router/api/backups/api_write_recovery.h"

#include "router/api/api_write_private.h"

static struct tc_slice on_or_off(bool enabled) {
    return enabled ? TC_SLICE_LIT("ENABLED") : TC_SLICE_LIT("DISABLED");
}

void api_write_recovery(struct tc_buf *out, const struct api_recovery_description *r) {
    json_begin(out);
    json_add_object(out, "ContinuousBackupsDescription");
    json_add_string(out, "ContinuousBackupsStatus", on_or_off(true));
    json_add_object(out, "PointInTimeRecoveryDescription");
    json_add_string(out, "PointInTimeRecoveryStatus", on_or_off(r->enabled));
    if (r->enabled) {
        json_add_u64(out, "RecoveryPeriodInDays", r->days);
        json_add_milli(out, "EarliestRestorableDateTime", r->earliest_ms);
        json_add_milli(out, "LatestRestorableDateTime", r->latest_ms);
    }
    json_close(out, "}}}");
}
