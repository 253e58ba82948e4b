/* Validation rules that involve several parameters of a table operation. The executor checks
 * everything that depends on the table's current state. */
#include "base/name_text.h"
#include "router/api/decode/api_check_private.h"
#include "router/api/replicas/api_replicas.h"
#include "router/api/tables/api_check_index.h"
#include "router/api/tables/api_check_units.h"
#include "schema/kms_key.h"

static bool check_definitions(struct api_decoder *d, const struct api_list *definitions) {
    const struct api_attribute_definition *a = definitions->items;
    struct api_list before = *definitions;
    for (size_t i = 0; i < definitions->count; i++) {
        before.count = i;
        if (api__is_named(&before, sizeof *a, a[i].name))
            return api_invalid(d, "Attribute Name is duplicated: %s", tc_name_text(a[i].name).text);
    }
    return true;
}

static bool check_key_schema(struct api_decoder *d, const struct api_create_table *in) {
    const struct api_key_element *key = in->key_schema.items;
    static const unsigned wanted[] = {API_KEY_HASH, API_KEY_RANGE};
    size_t count = in->key_schema.count;
    if (key[0].type != API_KEY_HASH)
        return api_invalid(d,
                           "Invalid KeySchema: The first KeySchemaElement is not a HASH key type");
    if (in->attribute_definitions.count < count && key[count - 1].type == wanted[count - 1])
        return api_invalid(d, "Invalid KeySchema: Some index key attribute have no definition");
    if (count == 2 && tc_slice_eq(key[0].name, key[1].name))
        return api_invalid(d, "Both the Hash Key and the Range Key element in the KeySchema have "
                              "the same name");
    if (count == 2 && key[1].type != API_KEY_RANGE)
        return api_invalid(
            d, "Invalid KeySchema: The second KeySchemaElement is not a RANGE key type");
    if (!check_definitions(d, &in->attribute_definitions) ||
        !api__check_defined(d, &in->key_schema, &in->attribute_definitions))
        return false;
    if (in->local_indexes.set || in->global_indexes.set || in->vector_indexes.set)
        return api_check_indexes(d, in);
    if (in->attribute_definitions.count != count)
        return api_invalid(d, INVALID_VALUES
                           "Number of attributes in KeySchema does not exactly match number of "
                           "attributes defined in AttributeDefinitions");
    return true;
}

bool api__check_master_key(struct api_decoder *d, struct tc_slice key) {
    return schema_kms_key_is_valid(key) ||
           api_invalid(d, INVALID_VALUES "KMSMasterKeyId must be the id, alias or ARN of a key");
}

bool api__check_encryption(struct api_decoder *d, const struct api_sse_specification *sse) {
    if (sse == NULL)
        return true;
    if (sse->enabled == API_FALSE && sse->type != 0)
        return api_invalid(d, INVALID_VALUES "SSEType can not be specified if Enabled is false");
    if (sse->type == API_SSE_AES256)
        return api_invalid(d, INVALID_VALUES "SSEType AES256 is not supported");
    if (sse->key.len > 0 && sse->type != API_SSE_KMS)
        return api_invalid(d,
                           INVALID_VALUES "SSEType KMS is required if KMSMasterKeyId is specified");
    return api__check_master_key(d, sse->key);
}

static bool check_stream(struct api_decoder *d, const struct api_stream_specification *stream,
                         bool creating) {
    if (stream == NULL)
        return true;
    bool enable = stream->enabled == API_TRUE, view = stream->view != 0;
    if (enable && view)
        return true;
    if (enable)
        return api_invalid(d, INVALID_VALUES "%s UpdateViewType is required",
                           creating ? "Table is being created with a stream enabled,"
                                    : "If stream is being enabled then");
    if (view)
        return api_invalid(d, INVALID_VALUES "%s be specified",
                           creating ? "Table is being created with a stream disabled, "
                                      "UpdateViewType should not"
                                    : "If stream is being disabled, then UpdateViewType must not");
    return true;
}

/* ---- CreateTable: on-demand maximums and warm throughput */

static bool check_maximum(struct api_decoder *d, const struct api_integer *value, const char *name,
                          bool on_demand) {
    if (!value->set)
        return true;
    if (!on_demand)
        return api_invalid(d,
                           INVALID_VALUES
                           "%s for OnDemandThroughput cannot be specified when table BillingMode "
                           "is PROVISIONED.",
                           name);
    if (value->value < 1)
        return api_invalid(d,
                           INVALID_VALUES
                           "Requested %s for OnDemandThroughput for table is outside of valid "
                           "range",
                           name);
    return true;
}

static bool check_warm_units(struct api_decoder *d, const struct api_integer *value, int64_t min,
                             const char *name, const char *below) {
    if (!value->set || value->value >= min)
        return true;
    return api_invalid(d,
                       INVALID_VALUES "Requested %s for WarmThroughput for table is lower than %s",
                       name, below);
}

static bool check_warm(struct api_decoder *d, const struct api_create_table *in) {
    static const char initial[] = "initial throughput for OnDemand.";
    const struct api_warm *w = in->warm;
    if (w == NULL)
        return true;
    if (in->billing_mode == API_BILLING_ON_DEMAND)
        return check_warm_units(d, &w->read_units, API_ON_DEMAND_READ_UNITS, "ReadUnitsPerSecond",
                                initial) &&
               check_warm_units(d, &w->write_units, API_ON_DEMAND_WRITE_UNITS,
                                "WriteUnitsPerSecond", initial);
    return check_warm_units(d, &w->read_units, in->throughput->read_units.value,
                            "ReadUnitsPerSecond", "ReadCapacityUnits of ProvisionedThroughput") &&
           check_warm_units(d, &w->write_units, in->throughput->write_units.value,
                            "WriteUnitsPerSecond", "WriteCapacityUnits of ProvisionedThroughput");
}

bool api_check_create_table(struct api_decoder *d, const void *input) {
    const struct api_create_table *in = input;
    bool on_demand = in->billing_mode == API_BILLING_ON_DEMAND;
    const struct api_on_demand none = {0}, *maxima = in->on_demand ? in->on_demand : &none;
    return api_check_billing(d, in->billing_mode, in->throughput, /* creating= */ true) &&
           check_key_schema(d, in) &&
           check_maximum(d, &maxima->max_read_units, "MaxReadRequestUnits", on_demand) &&
           check_maximum(d, &maxima->max_write_units, "MaxWriteRequestUnits", on_demand) &&
           check_warm(d, in) && check_stream(d, in->stream, /* creating= */ true) &&
           api__check_encryption(d, in->sse) && api_check_tags(d, &in->tags);
}

/* ---- UpdateTable: one change at a time ---- */

enum {
    GIVEN_BILLING = 1,
    GIVEN_THROUGHPUT = 2,
    GIVEN_STREAM = 4,
    GIVEN_ENCRYPTION = 8,
    GIVEN_MAXIMA = 16,
    GIVEN_WARM = 32,
    GIVEN_INDEXES = 64,
    GIVEN_REPLICAS = 128,
    GIVEN_DISASSOCIATION = 256,
    GIVEN_SETTING = 512, /* a simple setting */
    GIVEN_MORE_SETTINGS = 1024,
};

const struct schema_setting *api_updated_setting(const struct api_update_table *in) {
    for (size_t i = 0; i < SCHEMA_SETTING_COUNT; i++)
        if (in->settings[i])
            return &schema_simple_settings[i];
    return NULL;
}

static unsigned given_settings(const struct api_update_table *in) {
    unsigned set = 0;
    for (size_t i = 0; i < SCHEMA_SETTING_COUNT; i++)
        if (in->settings[i])
            set |= set ? GIVEN_MORE_SETTINGS : GIVEN_SETTING;
    return set;
}

/* Structures without members count as absent. */
static unsigned given_changes(const struct api_update_table *in) {
    const struct api_on_demand *m = in->on_demand;
    const struct api_warm *w = in->warm;
    return (in->billing_mode ? GIVEN_BILLING : 0u) | (in->throughput ? GIVEN_THROUGHPUT : 0u) |
           (in->stream ? GIVEN_STREAM : 0u) | (in->sse ? GIVEN_ENCRYPTION : 0u) |
           given_settings(in) |
           (in->index_updates.count || in->vector_updates.count ? GIVEN_INDEXES : 0u) |
           (in->replica_updates.count ? GIVEN_REPLICAS : 0u) |
           (in->disassociation_protection != API_UNSET ? GIVEN_DISASSOCIATION : 0u) |
           (m && (m->max_read_units.set || m->max_write_units.set) ? GIVEN_MAXIMA : 0u) |
           (w && (w->read_units.set || w->write_units.set) ? GIVEN_WARM : 0u);
}

static bool check_alone(struct api_decoder *d, const struct schema_setting *setting, unsigned set) {
    const struct {
        unsigned bit;
        const char *name;
    } alone[] = {
        {GIVEN_REPLICAS, "Replica modification"},
        {GIVEN_DISASSOCIATION, "DisassociationProtection modification"},
        {GIVEN_ENCRYPTION, "Server-Side Encryption modification"},
        {GIVEN_SETTING, setting ? setting->label : ""},
        {GIVEN_WARM, "WarmThroughput"},
    };
    for (size_t i = 0; i < sizeof alone / sizeof alone[0]; i++)
        if ((set & alone[i].bit) && set != alone[i].bit)
            return api_invalid(d, INVALID_VALUES "%s must be the only operation in the request",
                               alone[i].name);
    if ((set & GIVEN_MAXIMA) && (set & ~(unsigned)GIVEN_BILLING) != GIVEN_MAXIMA)
        return api_invalid(d, INVALID_VALUES
                           "OnDemandThroughput can only be combined with BillingMode in an "
                           "UpdateTable request");
    return true;
}

bool api_check_update_table(struct api_decoder *d, const void *input) {
    const struct api_update_table *in = input;
    unsigned set = given_changes(in);
    if (set == 0)
        return api_invalid(d, "At least one of ProvisionedThroughput, BillingMode, "
                              "UpdateStreamEnabled, GlobalSecondaryIndexUpdates, SSESpecification, "
                              "ReplicaUpdates, MultiAccountReplicaReady, ReplicaTransitRoleArn, "
                              "MultiRegionConsistency, DeletionProtectionEnabled, "
                              "OnDemandThroughput, WarmThroughput or TableClass is required");
    if ((set & GIVEN_STREAM) &&
        ((set & GIVEN_THROUGHPUT) || in->billing_mode == API_BILLING_PROVISIONED))
        return api_invalid(d, INVALID_VALUES
                           "You cannot modify stream status while updating table IOPS");
    if ((set & GIVEN_STREAM) && api_index_change_count(in) > 0)
        return api_invalid(d, INVALID_VALUES
                           "You cannot create or delete index while changing stream status");
    return check_alone(d, api_updated_setting(in), set) && api_check_replica_updates(d, in) &&
           api_check_index_updates(d, in) &&
           api_check_billing(d, in->billing_mode, in->throughput, /* creating= */ false) &&
           check_stream(d, in->stream, /* creating= */ false) && api__check_encryption(d, in->sse);
}
