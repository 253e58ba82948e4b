#include "router/exec/replicas/exec_replica_change.h"

#include "router/exec/indexes/exec_table_index.h"
#include "schema/indexes.h"
#include "schema/kms_key.h"
#include "schema/settings.h"

#define FAULT(name) TERCET__PB__REGION_FAULT__REGION_##name
#define KIND(name)  TERCET__PB__REGION_CHANGE_KIND__REGION_##name

enum api_error exec__reject_change(struct tc_buf *diag, const char *table,
                                   const Tercet__Pb__RegionChange *change,
                                   Tercet__Pb__RegionFault fault, const char *problem) {
    switch (fault) {
    case FAULT(UNKNOWN):
        return exec__reject(diag, API_VALIDATION, "Region %s is not supported: %s", change->region,
                            problem);
    case FAULT(TABLE_EXISTS):
    case FAULT(ALREADY_MEMBER): /* DynamoDB's wording, which Terraform matches */
        return exec__reject(diag, API_VALIDATION,
                            "Failed to create a the new replica of table with name: ‘%s’ because "
                            "one or more replicas already existed as tables.",
                            table);
    case FAULT(NOT_MEMBER):
        return exec__reject(
            diag, API_VALIDATION,
            "Update global table operation failed because one or more replicas were not part of "
            "the global table. Please retry the request without these replicas: [%s].",
            change->region);
    case FAULT(ABSENT):
    case FAULT(IN_USE):
        return exec__reject(diag, API_RESOURCE_IN_USE,
                            "The resource which you are attempting to change is in use: %s",
                            problem);
    case FAULT(UNREACHABLE):
        return exec__reject(
            diag, API_RESOURCE_IN_USE,
            "A global table cannot be changed while one of its regions is unreachable: %s",
            problem);
    case FAULT(PROTECTED):
        return exec__reject(diag, API_VALIDATION,
                            "The replica in %s is currently protected against %s. Disable the "
                            "protection in that region first.",
                            change->region,
                            change->kind == KIND(DELETE) ? "deletion" : "disassociation");
    case FAULT(OVER_QUOTA):
        return exec__reject(diag, API_LIMIT_EXCEEDED, "%s", problem);
    case FAULT(UNSUPPORTED):
    case FAULT(OK):
    case _TERCET__PB__REGION_FAULT_IS_INT_SIZE:
        break;
    }
    return exec__reject(diag, API_VALIDATION, "Update global table operation failed: %s", problem);
}

/* ---- ReplicaUpdates */

/* The read settings of a table or an index. */
struct reads {
    bool on_demand;
    uint64_t shared_rcu, shared_max;
    uint64_t *rcu, *max; /* the overrides */
};

/* An override is removed by requesting the shared value. */
static enum api_error override_reads(const struct exec_settings *c,
                                     const struct api_read_override *in, struct reads r) {
    enum api_error error = API_OK;
    if (in->throughput && in->throughput->read_units.set) {
        if (r.on_demand)
            return exec__reject(c->diag, API_VALIDATION,
                                "Neither ReadCapacityUnits nor WriteCapacityUnits can be specified "
                                "when BillingMode is PAY_PER_REQUEST");
        uint64_t units = (uint64_t)in->throughput->read_units.value;
        error = exec__check_units(c, in->throughput);
        *r.rcu = units == r.shared_rcu ? 0 : units;
    }
    if (error == API_OK && in->on_demand && in->on_demand->max_read_units.set) {
        Tercet__Pb__TableDescriptor checked = TERCET__PB__TABLE_DESCRIPTOR__INIT;
        if (r.on_demand)
            checked.billing = TERCET__PB__BILLING_MODE__BILLING_ON_DEMAND;
        error = exec__set_maxima(c, in->on_demand, &checked);
        *r.max = checked.max_read_units == r.shared_max ? 0 : checked.max_read_units;
    }
    return error;
}

static enum api_error override_index(const struct exec_settings *c,
                                     const struct api_replica_index *in,
                                     const Tercet__Pb__TableDescriptor *shared,
                                     struct tc_arena *arena, Tercet__Pb__ReplicaOverrides *o) {
    const Tercet__Pb__IndexDescriptor *x = schema_find_index(shared, in->name);
    if (x == NULL || !schema_is_gsi(x))
        return exec__reject(c->diag, API_VALIDATION,
                            "The table does not have the specified global secondary index: %.*s",
                            TC_SLICE_ARGS(in->name));
    Tercet__Pb__IndexDescriptor *entry = schema_add_index_override(o, x, arena);
    return override_reads(c, &in->reads,
                          (struct reads){exec__is_on_demand(shared), x->rcu, x->max_read_units,
                                         &entry->rcu, &entry->max_read_units});
}

/* The shared settings may name the first region's key, so a new replica always gets its own. The
 * replica's region checks the name. */
static enum api_error override_key(const struct exec_settings *c, struct tc_slice key, bool is_new,
                                   const Tercet__Pb__TableDescriptor *d, struct tc_arena *arena,
                                   Tercet__Pb__ReplicaOverrides *o) {
    if (key.len > 0 && !*d->kms_key_arn)
        return exec__reject(c->diag, API_VALIDATION,
                            EXEC_INVALID_VALUES
                            "KMSMasterKeyId can only be specified for a replica if "
                            "SSESpecification is enabled for the table");
    if (*d->kms_key_arn && (is_new || key.data != NULL))
        o->kms_key_arn = proto_arena_text(arena, schema_kms_key_resolve("*", key));
    return API_OK;
}

static enum api_error set_overrides(const struct exec_settings *c,
                                    const struct api_replica_action *a,
                                    const Tercet__Pb__TableDescriptor *d, struct tc_arena *arena,
                                    Tercet__Pb__ReplicaOverrides *o) {
    const Tercet__Pb__TableDescriptor *shared =
        d->global ? schema_settings_unpack(d->global->config, NULL, arena) : d;
    const struct api_replica_index *indexes = a->indexes.items;
    if (shared == NULL)
        return exec__reject(c->diag, API_INTERNAL_SERVER_ERROR,
                            "The settings of global table %s are damaged", d->name);
    if (a->table_class)
        o->table_class = proto_arena_text(
            arena, schema_setting_choice(&schema_simple_settings[SCHEMA_SETTING_TableClass],
                                         a->table_class));
    enum api_error error =
        override_reads(c, &a->reads,
                       (struct reads){exec__is_on_demand(shared), shared->rcu,
                                      shared->max_read_units, &o->rcu, &o->max_read_units});
    for (size_t i = 0; error == API_OK && i < a->indexes.count; i++)
        error = override_index(c, &indexes[i], shared, arena, o);
    return error;
}

static Tercet__Pb__RegionFault check_membership(const struct api_replica_update *u,
                                                const Tercet__Pb__TableDescriptor *d,
                                                bool is_member) {
    if (u->create)
        return is_member ? FAULT(ALREADY_MEMBER) : FAULT(OK);
    if (!is_member)
        return FAULT(NOT_MEMBER);
    return u->disassociate && !d->global->may_disassociate ? FAULT(PROTECTED) : FAULT(OK);
}

enum api_error exec__replica_change(const struct exec_settings *c,
                                    const struct api_replica_update *u,
                                    const Tercet__Pb__TableDescriptor *d, struct tc_arena *arena,
                                    Tercet__Pb__RegionChange *ret_change) {
    const struct api_replica_action *a = u->create   ? u->create
                                         : u->update ? u->update
                                         : u->del    ? u->del
                                                     : u->disassociate;
    tercet__pb__region_change__init(ret_change);
    ret_change->kind = u->create   ? KIND(CREATE)
                       : u->update ? KIND(UPDATE)
                       : u->del    ? KIND(DELETE)
                                   : KIND(DISASSOCIATE);
    ret_change->region = proto_arena_text(arena, a->region);
    bool is_local = tc_slice_eq(a->region, c->region);
    if (a->region.len == 0 || a->region.len > SCHEMA_REGION_BYTES_MAX ||
        strlen(ret_change->region) != a->region.len)
        return exec__reject_change(c->diag, d->name, ret_change, FAULT(UNKNOWN),
                                   "it is not a region name");
    if (tc_slice_has_prefix(tc_slice_str(d->name), TC_SLICE_LIT(SYSTEM_TABLE_PREFIX)))
        return exec__reject(c->diag, API_VALIDATION,
                            "Table %s is internal to its cluster, and cannot have replicas",
                            d->name);
    if (is_local && (u->create || u->del))
        return exec__reject(c->diag, API_VALIDATION,
                            "Cannot add or delete the local region through ReplicaUpdates. Use "
                            "CreateTable, DeleteTable, or UpdateTable as required.");
    if (!is_local && u->disassociate)
        return exec__reject(
            c->diag, API_VALIDATION,
            "Only the local replica can be disassociated; send the request to region %s",
            ret_change->region);
    /* DynamoDB's wording, which Terraform matches when it deletes a replica for the second time. */
    if (u->del && exec__own_member(d) == NULL)
        return exec__reject(c->diag, API_VALIDATION,
                            "Replica specified in the Replica Update or Replica Delete action of "
                            "the request was not found.");
    const Tercet__Pb__GlobalMember *member = exec__member_in(d, a->region);
    Tercet__Pb__RegionFault fault = check_membership(u, d, member != NULL);
    if (fault != FAULT(OK))
        return exec__reject_change(c->diag, d->name, ret_change, fault, "");
    if (u->del || u->disassociate)
        return API_OK;
    ret_change->number = member ? d->global->config->number : 0;
    ret_change->overrides = schema_copy_overrides(member, arena);
    if (member == NULL)
        schema_override_read_targets(ret_change->overrides, d, arena);
    enum api_error error =
        override_key(c, a->kms_key, /* is_new= */ member == NULL, d, arena, ret_change->overrides);
    return error ? error : set_overrides(c, a, d, arena, ret_change->overrides);
}

/* ---- synchronized settings
 *
 * The request was applied to this replica's record, which includes its overrides. A value that the
 * request changed applies to all regions. For any other, the shared value is put back. */

static void share_units(uint64_t *value, uint64_t before, uint64_t shared, uint64_t *override) {
    if (*value == before)
        *value = shared;
    else
        *override = 0;
}

/* Enabling and disabling apply to all regions, but the name of a key only to this one. */
static void share_key(Tercet__Pb__TableDescriptor *s, const Tercet__Pb__TableDescriptor *shared,
                      struct tc_arena *arena, Tercet__Pb__ReplicaOverrides *o) {
    o->kms_key_arn = s->kms_key_arn;
    if (*s->kms_key_arn)
        s->kms_key_arn = *shared->kms_key_arn
                             ? shared->kms_key_arn
                             : proto_arena_text(arena, TC_SLICE_LIT(SCHEMA_DEFAULT_KMS_KEY));
}

static void share_indexes(Tercet__Pb__TableDescriptor *s, const Tercet__Pb__TableDescriptor *before,
                          const Tercet__Pb__TableDescriptor *shared,
                          Tercet__Pb__ReplicaOverrides *o) {
    size_t kept = 0;
    for (size_t i = 0; i < o->n_indexes; i++) {
        Tercet__Pb__IndexDescriptor *entry = o->indexes[i];
        struct tc_slice name = tc_slice_str(entry->name);
        Tercet__Pb__IndexDescriptor *x = schema_find_index(s, name);
        const Tercet__Pb__IndexDescriptor *old = schema_find_index(before, name);
        const Tercet__Pb__IndexDescriptor *base = schema_find_index(shared, name);
        if (!x || !old || !base || x->status == TERCET__PB__TABLE_STATUS__TABLE_DELETING)
            continue;
        share_units(&x->rcu, old->rcu, base->rcu, &entry->rcu);
        share_units(&x->max_read_units, old->max_read_units, base->max_read_units,
                    &entry->max_read_units);
        o->indexes[kept++] = entry;
    }
    o->n_indexes = kept;
}

/* New settings that are based on a record without the current ones would undo those. A
 * capture that is still being enabled makes no difference to them. */
static bool has_current_settings(const Tercet__Pb__TableDescriptor *d, uint64_t now_ms,
                                 struct tc_arena *arena) {
    Tercet__Pb__TableDescriptor *applied = proto_arena_copy(arena, &d->base);
    for (size_t i = 0; i < applied->n_captures; i++)
        if (applied->captures[i]->state == TERCET__PB__CAPTURE_STATE__CAPTURE_ENABLING)
            applied->captures[i]->state = TERCET__PB__CAPTURE_STATE__CAPTURE_ENABLED;
    return schema_settings_apply(applied, now_ms, arena) &&
           tc_slice_eq(schema_settings_of(applied, arena), schema_settings_of(d, arena));
}

enum api_error exec__settings_change(const struct exec_settings *c,
                                     const Tercet__Pb__TableDescriptor *before,
                                     const Tercet__Pb__TableDescriptor *after,
                                     struct tc_arena *arena, Tercet__Pb__RegionChange *ret_change) {
    const Tercet__Pb__GlobalMember *self = exec__own_member(before);
    const Tercet__Pb__TableDescriptor *shared =
        schema_settings_unpack(before->global->config, NULL, arena);
    tercet__pb__region_change__init(ret_change);
    if (self == NULL || shared == NULL || !has_current_settings(before, c->now_ms, arena))
        return exec__reject_change(c->diag, before->name, ret_change, FAULT(IN_USE),
                                   "this replica is still applying an earlier change");
    Tercet__Pb__TableDescriptor *s = proto_arena_copy(arena, &after->base);
    Tercet__Pb__ReplicaOverrides *o = schema_copy_overrides(self, arena);
    share_units(&s->rcu, before->rcu, shared->rcu, &o->rcu);
    share_units(&s->max_read_units, before->max_read_units, shared->max_read_units,
                &o->max_read_units);
    if (s->warm_read_units <= schema_warm_read(before))
        s->warm_read_units = schema_warm_read(shared);
    if (strcmp(s->table_class, before->table_class) == 0)
        s->table_class = shared->table_class;
    else
        o->table_class = proto_arena_text(arena, TC_SLICE_EMPTY);
    share_key(s, shared, arena, o);
    share_indexes(s, before, shared, o);
    ret_change->kind = KIND(UPDATE);
    ret_change->region = proto_arena_text(arena, tc_slice_str(self->region));
    ret_change->number = before->global->config->number;
    ret_change->overrides = o;
    ret_change->settings = proto_bytes(schema_settings_of(s, arena));
    return API_OK;
}
