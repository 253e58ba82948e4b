/* Validation of backup and restore requests. The executor checks everything that depends on
 * existing tables and backups. */
#include "router/api/backups/api_types_recovery.h"
#include "router/api/decode/api_check_private.h"
#include "router/api/tables/api_check_units.h"
#include "schema/arn.h"

static bool check_overrides(struct api_decoder *d, const struct api_restore *in) {
    const struct api_index *x = in->global_indexes.items;
    bool mode_decides = in->billing_mode == API_BILLING_ON_DEMAND || in->throughput != NULL;
    if (mode_decides &&
        !api_check_billing(d, in->billing_mode, in->throughput, /* creating= */ false))
        return false;
    for (size_t i = 0; i < in->global_indexes.count; i++)
        if (!api_check_units(d, x[i].throughput, &x[i].name))
            return false;
    return api__check_encryption(d, in->sse);
}

static bool check_arn(struct api_decoder *d, struct tc_slice arn) {
    return !api_arn_foreign(arn) || api_reject(d, API_ACCESS_DENIED, "Access is denied");
}

bool api_check_arn_only(struct api_decoder *d, const void *input) {
    const struct api_arn_only *in = input;
    return check_arn(d, in->arn);
}

bool api_check_restore_backup(struct api_decoder *d, const void *input) {
    const struct api_restore *in = input;
    return check_arn(d, in->backup_arn) && check_overrides(d, in);
}

bool api_check_restore_point(struct api_decoder *d, const void *input) {
    const struct api_restore *in = input;
    if (in->source_arn.data == NULL && in->source_name.data == NULL)
        return api_invalid(d, "One of SourceTableArn and SourceTableName must be given");
    if (in->source_arn.data && in->source_name.data)
        return api_invalid(d, "Only one of SourceTableArn and SourceTableName can be given");
    return check_overrides(d, in);
}
