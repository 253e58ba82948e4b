/* DescribeTableReplicaAutoScaling and UpdateTableReplicaAutoScaling: DynamoDB's view of the
 * scalable targets of a global table. */
#include "core/json/json.h"
#include "router/access/access_private.h"
#include "router/api/api_write_private.h"
#include "router/api/decode/api_decode.h"
#include "router/api/decode/api_shapes_private.h"
#include "router/api/replicas/api_replicas.h"
#include "router/exec/replicas/exec_replica_view.h"
#include "router/exec/scaling/exec_scaling.h"
#include "schema/indexes.h"
#include "schema/settings.h"

/* ---- parameters */

struct policy_update {
    struct tc_slice name;
    struct scaling_tracking *tracking;
};
struct settings_update {
    struct scaling_range range;
    unsigned disabled; /* enum api_bool */
    struct policy_update *policy;
};
struct index_update {
    struct tc_slice name;
    struct settings_update *settings;
};
/* The reads of one region, or the writes of all regions. */
struct capacity_update {
    struct tc_slice region;
    struct settings_update *table;
    struct api_list indexes; /* of index_update */
};
struct scaling_update {
    struct tc_slice table_name;
    struct capacity_update writes;
    struct api_list reads; /* of capacity_update */
};

#define UNITS_ROW(name, member)                                                                    \
    {name, API_KIND_LONG, 0, AT(settings_update, member), NULL, NULL, 1, INT64_MAX}
#define COOLDOWN_ROW(name, member)                                                                 \
    {name, API_KIND_INTEGER, 0, AT(scaling_tracking, member), NULL, NULL, 0, 0}
#define OPTIONAL_INDEX_ROW                                                                         \
    {"IndexName", API_KIND_STRING,    API_NAME_PATTERN,  AT(index_update, name), NULL,             \
     NULL,        API_NAME_BYTES_MIN, API_NAME_BYTES_MAX}

static const struct api_field tracking_rows[] = {
    BOOL_ROW("DisableScaleIn", scaling_tracking, disable_scale_in),
    COOLDOWN_ROW("ScaleInCooldown", scale_in_cooldown),
    COOLDOWN_ROW("ScaleOutCooldown", scale_out_cooldown),
    {"TargetValue", API_KIND_NUMBER, API_REQUIRED, AT(scaling_tracking, target_value), NULL, NULL,
     0, 0},
};
LOCAL_SHAPE(tracking_shape, tracking_rows, scaling_tracking,
            "AutoScalingTargetTrackingScalingPolicyConfigurationUpdate");

static const struct api_field policy_rows[] = {
    {"PolicyName", API_KIND_STRING, 0, AT(policy_update, name), NULL, NULL, 1,
     SCHEMA_POLICY_NAME_BYTES_MAX},
    {"TargetTrackingScalingPolicyConfiguration", API_KIND_STRUCT, API_REQUIRED,
     AT(policy_update, tracking), &tracking_shape, NULL, 0, 0},
};
LOCAL_SHAPE(policy_shape, policy_rows, policy_update, "AutoScalingPolicyUpdate");

static const struct api_field settings_rows[] = {
    UNITS_ROW("MinimumUnits", range.min),
    UNITS_ROW("MaximumUnits", range.max),
    BOOL_ROW("AutoScalingDisabled", settings_update, disabled),
    {"AutoScalingRoleArn", API_KIND_STRING, 0, AT(settings_update, range.role_arn), NULL, NULL, 1,
     SCHEMA_ROLE_ARN_BYTES_MAX},
    STRUCT_ROW("ScalingPolicyUpdate", settings_update, policy, &policy_shape),
};
LOCAL_SHAPE(settings_shape, settings_rows, settings_update, "AutoScalingSettingsUpdate");

static const struct api_field index_write_rows[] = {
    OPTIONAL_INDEX_ROW,
    STRUCT_ROW("ProvisionedWriteCapacityAutoScalingUpdate", index_update, settings,
               &settings_shape),
};
LOCAL_SHAPE(index_write_shape, index_write_rows, index_update,
            "GlobalSecondaryIndexAutoScalingUpdate");

static const struct api_field index_read_rows[] = {
    OPTIONAL_INDEX_ROW,
    STRUCT_ROW("ProvisionedReadCapacityAutoScalingUpdate", index_update, settings, &settings_shape),
};
LOCAL_SHAPE(index_read_shape, index_read_rows, index_update,
            "ReplicaGlobalSecondaryIndexAutoScalingUpdate");

static const struct api_field replica_rows[] = {
    {"RegionName", API_KIND_STRING, API_REQUIRED, AT(capacity_update, region), NULL, NULL, 0, 0},
    LIST_ROW("ReplicaGlobalSecondaryIndexUpdates", capacity_update, indexes, &index_read_shape),
    STRUCT_ROW("ReplicaProvisionedReadCapacityAutoScalingUpdate", capacity_update, table,
               &settings_shape),
};
LOCAL_SHAPE(replica_shape, replica_rows, capacity_update, "ReplicaAutoScalingUpdate");

static const struct api_field update_rows[] = {
    {"GlobalSecondaryIndexUpdates", API_KIND_STRUCT_LIST, 0, AT(scaling_update, writes.indexes),
     &index_write_shape, NULL, 1, 0},
    {"TableName", API_KIND_TABLE, API_REQUIRED | API_NAME_PATTERN, AT(scaling_update, table_name),
     NULL, NULL, API_TABLE_BYTES_MIN, API_NAME_BYTES_MAX},
    STRUCT_ROW("ProvisionedWriteCapacityAutoScalingUpdate", scaling_update, writes.table,
               &settings_shape),
    {"ReplicaUpdates", API_KIND_STRUCT_LIST, 0, AT(scaling_update, reads), &replica_shape, NULL, 1,
     0},
};
SHAPE(api_shape_update_replica_scaling, update_rows, scaling_update);

/* ---- validation */

static bool check_settings(struct api_decoder *d, const struct settings_update *in) {
    const struct scaling_range *r = &in->range;
    if (in->disabled == API_TRUE)
        return !(r->min.set || r->max.set || r->role_arn.data || in->policy) ||
               api_invalid(d, "No other setting can be specified if AutoScalingDisabled is true");
    if (!r->min.set || !r->max.set || in->policy == NULL)
        return api_invalid(d, "MinimumUnits, MaximumUnits and ScalingPolicyUpdate are required "
                              "unless AutoScalingDisabled is true");
    return exec__check_range(d, r) &&
           exec__check_tracking(d, in->policy->name, in->policy->tracking);
}

static bool check_capacity(struct api_decoder *d, const struct capacity_update *in) {
    const struct index_update *indexes = in->indexes.items;
    if (in->indexes.count > INDEX_GLOBAL_MAX)
        return api_invalid(d, "A table has at most %d global secondary indexes", INDEX_GLOBAL_MAX);
    for (size_t i = 0; i < in->indexes.count; i++) {
        if (indexes[i].name.data == NULL || indexes[i].settings == NULL)
            return api_invalid(d, "An index update needs an IndexName and auto scaling settings");
        if (!check_settings(d, indexes[i].settings))
            return false;
    }
    return in->table == NULL || check_settings(d, in->table);
}

static bool is_empty(const struct capacity_update *in) {
    return in->table == NULL && in->indexes.count == 0;
}

bool api_check_update_replica_scaling(struct api_decoder *d, const void *input) {
    const struct scaling_update *in = input;
    const struct capacity_update *reads = in->reads.items;
    if (is_empty(&in->writes) && in->reads.count == 0)
        return api_invalid(d, "At least one of ProvisionedWriteCapacityAutoScalingUpdate, "
                              "GlobalSecondaryIndexUpdates and ReplicaUpdates is required");
    if (in->reads.count > SCHEMA_MEMBERS_MAX)
        return api_invalid(d, "A table has at most %d replicas", SCHEMA_MEMBERS_MAX);
    for (size_t i = 0; i < in->reads.count; i++) {
        if (reads[i].region.len == 0 || reads[i].region.len > SCHEMA_REGION_BYTES_MAX ||
            is_empty(&reads[i]))
            return api_invalid(d, "A replica update needs a region name and auto scaling settings");
        if (!check_capacity(d, &reads[i]))
            return false;
    }
    return check_capacity(d, &in->writes);
}

/* The other regions trust this one's replicator, so their share of the work is authorized here. */
void access__update_replica_scaling(struct access_request *a) {
    const struct scaling_update *in = a->req->input;
    const struct capacity_update *reads = in->reads.items;
    access__table(a);
    for (size_t i = 0; i < in->reads.count; i++)
        if (!tc_slice_eq(reads[i].region, tc_slice_str(a->region)))
            access__need_arn(a, a->req->op->name,
                             (struct api_arn){reads[i].region, .table = in->table_name});
}

/* ---- the description */

static const char *status_name(Tercet__Pb__TableStatus status) {
    static const char *const names[] = {"CREATING", "ACTIVE", "UPDATING", "DELETING"};
    return (size_t)status < sizeof names / sizeof *names ? names[status] : "UPDATING";
}

/* The status of an index is known only for the local replica, whose record is `local`. */
static void add_indexes(struct tc_buf *out, const Tercet__Pb__TableDescriptor *settings,
                        const Tercet__Pb__TableDescriptor *local) {
    json_add_array(out, "GlobalSecondaryIndexes");
    for (size_t i = 0; i < settings->n_indexes; i++) {
        const Tercet__Pb__IndexDescriptor *x = settings->indexes[i];
        const Tercet__Pb__IndexDescriptor *own =
            local ? schema_find_index(local, tc_slice_str(x->name)) : NULL;
        if (!schema_is_gsi(x))
            continue;
        json_add_object(out, NULL);
        json_add_text(out, "IndexName", x->name);
        if (own)
            json_add_text(out, "IndexStatus", status_name(own->status));
        exec__add_scaling_settings(out, "ProvisionedReadCapacityAutoScalingSettings",
                                   x->read_scaling);
        exec__add_scaling_settings(out, "ProvisionedWriteCapacityAutoScalingSettings",
                                   x->write_scaling);
        json_close(out, "}");
    }
    json_close(out, "]");
}

static void add_replica(struct api_request *req, const Tercet__Pb__TableDescriptor *d,
                        const char *region, const char *status) {
    const Tercet__Pb__GlobalMember *m = exec__member_in(d, tc_slice_str(region));
    const Tercet__Pb__TableDescriptor *s = schema_settings_unpack(d->global->config, m, req->arena);
    json_add_object(req->out, NULL);
    json_add_text(req->out, "RegionName", region);
    json_add_text(req->out, "ReplicaStatus", status);
    if (s) {
        add_indexes(req->out, s, m == exec__own_member(d) ? d : NULL);
        exec__add_scaling_settings(req->out, "ReplicaProvisionedReadCapacityAutoScalingSettings",
                                   s->read_scaling);
        exec__add_scaling_settings(req->out, "ReplicaProvisionedWriteCapacityAutoScalingSettings",
                                   s->write_scaling);
    }
    json_close(req->out, "}");
}

static void write_description(struct exec_op *op, const Tercet__Pb__TableDescriptor *d) {
    const struct api_table_description t = exec__description(op, d, NULL);
    const Tercet__Pb__GlobalMember *self = exec__own_member(d);
    struct tc_buf *out = op->req->out;
    json_begin(out);
    json_add_object(out, "TableAutoScalingDescription");
    json_add_text(out, "TableName", d->name);
    json_add_string(out, "TableStatus", api__table_status(t.status));
    json_add_array(out, "Replicas");
    if (self)
        add_replica(op->req, d, self->region, status_name(exec__local_status(d)));
    for (size_t i = 0; self && i < t.replica_count; i++)
        add_replica(op->req, d, t.replicas[i].region, t.replicas[i].status);
    json_close(out, "]}}");
}

static enum api_error require_global(struct exec_op *op, const Tercet__Pb__TableDescriptor *d) {
    if (exec__own_member(d))
        return API_OK;
    return exec__reject(&op->diag, API_RESOURCE_NOT_FOUND,
                        "Global table with name: '%s' does not exist. Use Application Auto "
                        "Scaling for a table without replicas.",
                        d->name);
}

static void on_described(struct exec_op *op, const Tercet__Pb__TableDescriptor *d,
                         const Tercet__Pb__TableCount *count) {
    const enum api_error error = require_global(op, d);
    (void)count;
    if (error != API_OK) {
        exec__fail(op, error, "%.*s", TC_SLICE_ARGS(tc_buf_slice(&op->diag)));
        return;
    }
    write_description(op, d);
    exec__complete(op);
}

void exec__describe_replica_scaling(struct exec_op *op) {
    exec__table_describe(op, op->req->named_table, on_described, /* waits= */ false);
}

/* ---- the update
 *
 * One change of a global table has the overrides of one region, so each element of ReplicaUpdates
 * is a step. The first step also changes the writes, and validates all later steps. The op's
 * `substep` is the number of the current one. */

/* The policy replaces all others. Without a name, it keeps the name of the first one. */
static enum api_error replace_policy(struct scaling_draft *draft, struct schema_target_key key,
                                     const struct policy_update *in) {
    Tercet__Pb__ScalableTarget *t = schema_find_target(draft->table, key);
    struct tc_slice name = in->name;
    if (name.data == NULL)
        name = tc_slice_str(t->n_policies ? t->policies[0]->name : exec__scaling_metric(key.write));
    size_t kept = 0;
    for (size_t i = 0; i < t->n_policies; i++)
        if (tc_slice_eq(tc_slice_str(t->policies[i]->name), name))
            t->policies[kept++] = t->policies[i];
    t->n_policies = kept;
    return exec__draft_put_policy(draft, key, name, in->tracking);
}

static enum api_error update_target(struct scaling_draft *draft, struct schema_target_key key,
                                    const struct settings_update *in) {
    struct schema_capacity at;
    if (!schema_find_capacity(draft->table, key, &at))
        return exec__reject(&draft->op->diag, API_RESOURCE_NOT_FOUND,
                            "The table does not have the specified global secondary index: %.*s",
                            TC_SLICE_ARGS(key.index));
    if (in->disabled == API_TRUE)
        return *at.target ? exec__draft_deregister(draft, key) : API_OK;
    const enum api_error error = exec__draft_register(draft, key, &in->range);
    return error ? error : replace_policy(draft, key, in->policy);
}

static enum api_error update_capacity(struct scaling_draft *draft, const struct capacity_update *in,
                                      bool write) {
    const struct index_update *indexes = in->indexes.items;
    struct schema_target_key key = {.table = draft->op->req->named_table, .write = write};
    enum api_error error = in->table ? update_target(draft, key, in->table) : API_OK;
    for (size_t i = 0; error == API_OK && i < in->indexes.count; i++) {
        key.index = indexes[i].name;
        error = update_target(draft, key, indexes[i].settings);
    }
    return error;
}

static enum api_error draft_step(struct exec_op *op, const Tercet__Pb__TableDescriptor *d,
                                 size_t step, struct scaling_draft *ret_draft) {
    const struct scaling_update *in = op->req->input;
    const struct capacity_update *all = in->reads.items;
    const struct capacity_update *reads = step < in->reads.count ? &all[step] : NULL;
    enum api_error error =
        exec__draft_begin(op, d, reads ? reads->region : TC_SLICE_EMPTY, ret_draft);
    if (error == API_OK && step == 0)
        error = update_capacity(ret_draft, &in->writes, /* write= */ true);
    if (error == API_OK && reads)
        error = update_capacity(ret_draft, reads, /* write= */ false);
    return error;
}

static enum api_error apply_step(struct exec_op *op, Tercet__Pb__TableDescriptor *d) {
    const struct scaling_update *in = op->req->input;
    const size_t *step = op->substep;
    struct scaling_draft draft;
    enum api_error error = require_global(op, d);
    for (size_t later = 1; error == API_OK && *step == 0 && later < in->reads.count; later++)
        error = draft_step(op, d, later, &draft);
    if (error == API_OK)
        error = draft_step(op, d, *step, &draft);
    return error ? error : exec__draft_commit(&draft, d);
}

static void next_step(struct exec_op *op, const Tercet__Pb__TableDescriptor *d);

static struct exec_change change_of(const struct exec_op *op) {
    const struct scaling_update *in = op->req->input;
    const size_t *step = op->substep;
    return (struct exec_change){.table_name = in->table_name,
                                .apply = apply_step,
                                .after = *step + 1 < in->reads.count ? next_step : NULL,
                                .respond = write_description};
}

static void next_step(struct exec_op *op, const Tercet__Pb__TableDescriptor *d) {
    size_t *step = op->substep;
    (void)d;
    ++*step;
    const struct exec_change change = change_of(op);
    exec__change_again(op, &change);
}

static void first_step(struct exec_op *op) {
    op->substep = tc_arena_calloc(op->req->arena, 1, sizeof(size_t));
    TC_ASSERT(op->substep != NULL);
    const struct exec_change change = change_of(op);
    exec__table_change(op, &change);
}

void exec__update_replica_scaling(struct exec_op *op) {
    exec__require_scaling(op, first_step);
}
