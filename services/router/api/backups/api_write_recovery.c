#include "router/api/backups/api_write_recovery.h"

#include "router/api/api_write_private.h"

static struct tc_slice on_or_off(bool enabled) {
    return enabled ? TC_SLICE_LIT("ENABLED") : TC_SLICE_LIT("DISABLED");
}

void api_write_recovery(struct tc_buf *out, const struct api_recovery_description *r) {
    tc_buf_append_u8(out, '{');
    api__member(out, "ContinuousBackupsDescription");
    tc_buf_append_u8(out, '{');
    api__member_string(out, "ContinuousBackupsStatus", on_or_off(true));
    api__member(out, "PointInTimeRecoveryDescription");
    tc_buf_append_u8(out, '{');
    api__member_string(out, "PointInTimeRecoveryStatus", on_or_off(r->enabled));
    if (r->enabled) {
        api__member_u64(out, "RecoveryPeriodInDays", r->days);
        api__member_time(out, "EarliestRestorableDateTime", r->earliest_ms);
        api__member_time(out, "LatestRestorableDateTime", r->latest_ms);
    }
    tc_buf_append_str(out, "}}}");
}
