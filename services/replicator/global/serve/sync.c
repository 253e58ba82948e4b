#include "replicator/global/serve/sync.h"

#include "core/cluster/format_levels.h"
#include "core/global/version.h"
#include "replicator/global/link/checkpoint.h"
#include "replicator/global/serve/quota.h"
#include "replicator/global/shares.h"
#include "replicator/global/table.h"
#include "schema/indexes.h"
#include "schema/kms_key.h"
#include "schema/scaling.h"
#include "schema/settings.h"

static const Tercet__Pb__GlobalMember *find_region(const Tercet__Pb__GlobalConfig *c,
                                                   const char *region) {
    for (size_t i = 0; i < c->n_members; i++)
        if (strcmp(c->members[i]->region, region) == 0)
            return c->members[i];
    return NULL;
}

/* A table that claims to be encrypted must not be copied to a region that stores plain data. */
static tc_err check_encryption(struct global_replica *r, const Tercet__Pb__GlobalConfig *config,
                               const Tercet__Pb__GlobalMember *self,
                               Tercet__Pb__RegionReply *reply) {
    struct global_task *t = r->task;
    const Tercet__Pb__TableDescriptor *settings = schema_settings_unpack(config, self, &t->arena);
    const char *key = settings ? settings->kms_key_arn : "";
    struct system_record generation;
    if (!*key || (r->descriptor && strcmp(key, r->descriptor->kms_key_arn) == 0))
        return TC_OK;
    TC_TRY(
        global__get_record(t, SYSTEM_KIND_ENCRYPTION, SYSTEM_ENCRYPTION_GENERATION, &generation));
    if (generation.version == 0)
        return global__reject(
            t, reply, GLOBAL_FAULT(UNSUPPORTED),
            "region %s does not encrypt data at rest; run `tercet encryption enable` there",
            self->region);
    if (schema_kms_key_resolve(t->service->options.kms_key_names, tc_slice_str(key)).len == 0)
        return global__reject(
            t, reply, GLOBAL_FAULT(UNSUPPORTED),
            "%.200s is not the key that encrypts region %s; " SCHEMA_KMS_KEY_ADVICE, key,
            self->region);
    return TC_OK;
}

/* Return the format level that a member's region needs, and the features that require it. */
static unsigned level_of(const Tercet__Pb__GlobalConfig *config,
                         const Tercet__Pb__GlobalMember *self, struct tc_arena *arena,
                         const char **ret_features) {
    const Tercet__Pb__TableDescriptor *settings = schema_settings_unpack(config, self, arena);
    if (settings && schema_has_targets(settings)) {
        *ret_features = "auto scaling settings";
        return FORMAT_LEVEL_AUTO_SCALING;
    }
    if (settings && schema_vector_index_count(settings) > 0) {
        *ret_features = "vector indexes";
        return FORMAT_LEVEL_VECTOR_INDEXES;
    }
    if (schema_settings_need_level_4(proto_slice(config->settings))) {
        *ret_features = "attribute names that contain U+0000";
        return FORMAT_LEVEL_NUL_NAMES;
    }
    *ret_features = "global tables";
    return FORMAT_LEVEL_GLOBAL_TABLES;
}

tc_err global__check_config(struct global_replica *r, const char *from,
                            const Tercet__Pb__GlobalConfig *config,
                            Tercet__Pb__RegionReply *reply) {
    struct global_task *t = r->task;
    const char *region = t->service->options.region;
    const Tercet__Pb__GlobalMember *self = find_region(config, region);
    struct system_record record;
    if (!global_config_is_valid(config) || self == NULL || find_region(config, from) == NULL)
        return global__reject(t, reply, GLOBAL_FAULT(UNSUPPORTED),
                              "region %s does not support the table's members or settings", region);
    TC_TRY(global__get_record(t, SYSTEM_KIND_LEVEL, "formats", &record));
    const char *features;
    const unsigned level = level_of(config, self, &t->arena, &features);
    if (record.version < level)
        return global__reject(
            t, reply, GLOBAL_FAULT(UNSUPPORTED),
            "%s require format level %u; run `tercet upgrade finalize` in region %s", features,
            level, region);
    for (size_t i = 0; i < config->n_members; i++) {
        if (config->members[i] == self)
            continue;
        TC_TRY(global__get_record(t, SYSTEM_KIND_REGION, config->members[i]->region, &record));
        if (record.version == 0)
            return global__reject(
                t, reply, GLOBAL_FAULT(UNKNOWN),
                "region %s does not know region %s; run `tercet region add` in both", region,
                config->members[i]->region);
    }
    if (self->incarnation == 0 && r->descriptor)
        return global__reject(t, reply, GLOBAL_FAULT(TABLE_EXISTS),
                              "a table named %s already exists in region %s", r->name, region);
    TC_TRY(check_encryption(r, config, self, reply));
    return reply->fault == GLOBAL_FAULT(OK) ? global__check_quotas(r, config, self, reply) : TC_OK;
}

static tc_err accept_invitation(struct global_replica *r, const char *from,
                                const Tercet__Pb__RegionRequest *request,
                                Tercet__Pb__RegionReply *reply) {
    struct global_task *t = r->task;
    const Tercet__Pb__GlobalConfig *config = request->sync->invitation;
    const Tercet__Pb__GlobalMember *self = find_region(config, t->service->options.region);
    if (self == NULL || self->number != request->sync->to || self->incarnation != 0 ||
        config->id != request->id)
        return GLOBAL_FAIL(t, TC_EINVAL, "the invitation is for another member");
    TC_TRY(global__check_config(r, from, config, reply));
    if (reply->fault != GLOBAL_FAULT(OK))
        return TC_OK;
    uint64_t uuid[2];
    for (size_t i = 0; i < 2; i++)
        uuid[i] = global__random(t->service);
    r->state = proto_arena_new(&t->arena, &tercet__pb__global_state__descriptor);
    r->state->config = proto_arena_copy(&t->arena, &config->base);
    r->state->self = self->number;
    r->state->incarnation = global__random(t->service);
    r->descriptor = schema_settings_new_table(r->name, r->state, (const uint8_t *)uuid,
                                              global__wall_ms(t->service), &t->arena);
    return r->descriptor ? global__replica_save(r)
                         : GLOBAL_FAIL(t, TC_EINVAL, "the table's settings are invalid");
}

static bool has_settings(struct global_replica *r) {
    struct tc_arena *arena = &r->task->arena;
    Tercet__Pb__TableDescriptor *copy = proto_arena_copy(arena, &r->descriptor->base);
    return schema_settings_apply(copy, global__wall_ms(r->task->service), arena) &&
           tc_slice_eq(proto_arena_pack(arena, &copy->base), r->table_record.data);
}

static tc_err describe(struct global_replica *r, uint32_t caller, Tercet__Pb__RegionReply *reply) {
    const Tercet__Pb__GlobalConfig *config = r->state->config;
    struct global_stored_checkpoint stored;
    TC_TRY(global__read_checkpoint(r->task, config->id, caller, &stored));
    Tercet__Pb__MemberStatus *status =
        proto_arena_new(&r->task->arena, &tercet__pb__member_status__descriptor);
    status->state = r->state;
    status->progress = r->progress;
    status->applied = has_settings(r);
    status->deletion_protection = r->descriptor->deletion_protection;
    status->watermark_ns = global_checkpoint_watermark_ns(stored.checkpoint, config->epoch);
    status->filled = global_checkpoint_is_filled(stored.checkpoint, config->epoch);
    reply->member = status;
    return TC_OK;
}

tc_err global__serve_sync(struct global_replica *r, const char *from,
                          const Tercet__Pb__RegionRequest *request,
                          Tercet__Pb__RegionReply *reply) {
    struct global_task *t = r->task;
    const Tercet__Pb__RegionSync *sync = request->sync;
    const bool known = r->state && r->state->config->id == request->id &&
                       r->state->self == sync->to &&
                       !(sync->invitation && global_state_is_rival(r->state, sync->invitation));
    if (!known && sync->invitation) {
        TC_TRY(accept_invitation(r, from, request, reply));
        if (reply->fault != GLOBAL_FAULT(OK))
            return TC_OK;
    } else if (!known || global_state_is_alone(r->state)) {
        return global__reject(t, reply, GLOBAL_FAULT(ABSENT), "the region has no such replica");
    }
    struct global_table *table = global__table(t->service, r->name);
    const Tercet__Pb__GlobalMember *caller = schema_member_in(r->state, from);
    if (sync->wake)
        global__table_wake(table);
    if (caller && caller->number == sync->from)
        return describe(r, sync->from, reply);
    if (schema_member_is_removed(r->state, sync->from) || r->state->config->number >= sync->number)
        return global__reject(t, reply, GLOBAL_FAULT(NOT_MEMBER), "region %s was removed", from);
    return global__reject(t, reply, GLOBAL_FAULT(IN_USE), "region %s is not a member yet", from);
}
