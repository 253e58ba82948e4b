#include "schema/settings.h"

#include "base/minmax.h"
#include "schema/capture.h"
#include "schema/change.h"
#include "schema/indexes.h"
#include "schema/members.h"
#include "schema/scaling.h"
#include "schema/simple_settings.h"

#define CREATING TERCET__PB__TABLE_STATUS__TABLE_CREATING
#define ACTIVE   TERCET__PB__TABLE_STATUS__TABLE_ACTIVE
#define UPDATING TERCET__PB__TABLE_STATUS__TABLE_UPDATING
#define DELETING TERCET__PB__TABLE_STATUS__TABLE_DELETING
#define STREAM   TERCET__PB__CAPTURE_KIND__CAPTURE_STREAM

enum {
    PEER_REGIONS_MAX = 4 * SCHEMA_MEMBERS_MAX,
};

/* Tables and indexes have these fields under the same names. */
#define COPY_THROUGHPUT(to, from)                                                                  \
    do {                                                                                           \
        (to)->rcu = (from)->rcu;                                                                   \
        (to)->wcu = (from)->wcu;                                                                   \
        (to)->max_read_units = (from)->max_read_units;                                             \
        (to)->max_write_units = (from)->max_write_units;                                           \
        (to)->warm_read_units = max_u64((to)->warm_read_units, (from)->warm_read_units);           \
        (to)->warm_write_units = max_u64((to)->warm_write_units, (from)->warm_write_units);        \
        (to)->last_increase_ms = (from)->last_increase_ms;                                         \
        (to)->last_decrease_ms = (from)->last_decrease_ms;                                         \
        (to)->decreases_today = (from)->decreases_today;                                           \
    } while (0)

/* The same for the scalable targets. */
#define COPY_TARGETS(to, from, arena)                                                              \
    do {                                                                                           \
        (to)->read_scaling = with_tags_of((from)->read_scaling, (to)->read_scaling, arena);        \
        (to)->write_scaling = with_tags_of((from)->write_scaling, (to)->write_scaling, arena);     \
    } while (0)

/* Return a copy of `t` that has the tags of `local`, if that is the same target, and otherwise
 * none. Tags affect access, so they never pass between regions. Both targets may be NULL. */
static Tercet__Pb__ScalableTarget *with_tags_of(const Tercet__Pb__ScalableTarget *t,
                                                const Tercet__Pb__ScalableTarget *local,
                                                struct tc_arena *arena) {
    if (t == NULL)
        return NULL;
    Tercet__Pb__ScalableTarget *copy = proto_arena_copy(arena, &t->base);
    const bool is_same = local && local->created_ms == t->created_ms;
    copy->tags = is_same ? local->tags : NULL;
    copy->n_tags = is_same ? local->n_tags : 0;
    return copy;
}

static bool are_equal(const ProtobufCMessage *a, const ProtobufCMessage *b,
                      struct tc_arena *arena) {
    return tc_slice_eq(proto_arena_pack(arena, a), proto_arena_pack(arena, b));
}

/* ---- the encoding */

/* No protobuf message begins with this byte. A region whose release would shorten names that
 * contain U+0000, drop the scalable targets, or take a vector index for an ordinary one, therefore
 * rejects the settings. */
#define LEVEL_4_PREFIX TC_SLICE_LIT("\x07")

static bool has_nul(ProtobufCBinaryData name) {
    return name.len > 0 && memchr(name.data, 0, name.len) != NULL;
}

static bool keys_have_nul(Tercet__Pb__KeyAttribute *const *keys, size_t count) {
    for (size_t i = 0; i < count; i++)
        if (has_nul(keys[i]->name))
            return true;
    return false;
}

static bool index_has_nul(const Tercet__Pb__IndexDescriptor *x) {
    for (size_t i = 0; i < x->n_attributes; i++)
        if (has_nul(x->attributes[i]))
            return true;
    return keys_have_nul(x->hash_keys, x->n_hash_keys) ||
           keys_have_nul(x->range_keys, x->n_range_keys);
}

static struct tc_slice encode(const Tercet__Pb__TableDescriptor *s, struct tc_arena *arena) {
    bool needs_prefix = keys_have_nul(s->keys, s->n_keys) || has_nul(s->ttl_attribute) ||
                        schema_has_targets(s) || schema_vector_index_count(s) > 0;
    for (size_t i = 0; i < s->n_indexes; i++)
        needs_prefix = needs_prefix || index_has_nul(s->indexes[i]);
    struct tc_buf bytes = {0};
    if (needs_prefix)
        tc_buf_append_slice(&bytes, LEVEL_4_PREFIX);
    proto_append(&bytes, &s->base);
    const struct tc_slice settings = tc_arena_dup(arena, tc_buf_slice(&bytes));
    tc_buf_deinit(&bytes);
    return settings;
}

bool schema_settings_need_level_4(struct tc_slice settings) {
    return tc_slice_has_prefix(settings, LEVEL_4_PREFIX);
}

Tercet__Pb__TableDescriptor *schema_settings_decode(struct tc_slice settings,
                                                    struct tc_arena *arena) {
    if (schema_settings_need_level_4(settings))
        settings = tc_slice_from(settings, LEVEL_4_PREFIX.len);
    return proto_arena_unpack(arena, &tercet__pb__table_descriptor__descriptor, settings);
}

/* ---- the synchronized fields */

/* The times of changes are included, so that their limits apply to the global table as a whole. */
static void copy_table_settings(Tercet__Pb__TableDescriptor *to,
                                const Tercet__Pb__TableDescriptor *from) {
    COPY_THROUGHPUT(to, from);
    to->billing = from->billing;
    to->on_demand_switch_ms = from->on_demand_switch_ms;
    to->on_demand_switches_ms = from->on_demand_switches_ms;
    to->n_on_demand_switches_ms = from->n_on_demand_switches_ms;
    schema_share_simple_settings(to, from);
    to->kms_key_arn = from->kms_key_arn;
    to->ttl_enabled = from->ttl_enabled;
    to->ttl_attribute = from->ttl_attribute;
    to->ttl_changed_ms = from->ttl_changed_ms;
}

/* Return the fields that never change. The creation time distinguishes an index from an earlier one
 * of the same name. */
static Tercet__Pb__IndexDescriptor *definition_of(const Tercet__Pb__IndexDescriptor *from,
                                                  struct tc_arena *arena) {
    Tercet__Pb__IndexDescriptor *x = proto_arena_new(arena, from->base.descriptor);
    x->name = from->name;
    x->created_ms = from->created_ms;
    x->global = from->global;
    x->hash_keys = from->hash_keys;
    x->n_hash_keys = from->n_hash_keys;
    x->range_keys = from->range_keys;
    x->n_range_keys = from->n_range_keys;
    x->projection = from->projection;
    x->attributes = from->attributes;
    x->n_attributes = from->n_attributes;
    x->vector = from->vector;
    return x;
}

static void append_index(Tercet__Pb__TableDescriptor *d, const Tercet__Pb__IndexDescriptor *from,
                         uint32_t id, struct tc_arena *arena) {
    Tercet__Pb__IndexDescriptor *x = definition_of(from, arena);
    COPY_THROUGHPUT(x, from);
    COPY_TARGETS(x, from, arena);
    x->id = id;
    d->indexes = proto_arena_grow(arena, d->indexes, d->n_indexes, sizeof(void *));
    d->indexes[d->n_indexes++] = x;
}

static Tercet__Pb__Capture *append_capture(Tercet__Pb__TableDescriptor *d, struct tc_arena *arena) {
    Tercet__Pb__Capture *c = proto_arena_new(arena, &tercet__pb__capture__descriptor);
    d->captures = proto_arena_grow(arena, d->captures, d->n_captures, sizeof(void *));
    d->captures[d->n_captures++] = c;
    return c;
}

struct tc_slice schema_settings_of(const Tercet__Pb__TableDescriptor *d, struct tc_arena *arena) {
    Tercet__Pb__TableDescriptor s = TERCET__PB__TABLE_DESCRIPTOR__INIT;
    s.keys = d->keys;
    s.n_keys = d->n_keys;
    copy_table_settings(&s, d);
    for (size_t i = 0; i < d->n_indexes; i++)
        if (d->indexes[i]->status != DELETING)
            append_index(&s, d->indexes[i], 0, arena);
    s.write_scaling = with_tags_of(d->write_scaling, NULL, arena);
    for (size_t i = 0; i < s.n_indexes; i++)
        s.indexes[i]->read_scaling = NULL; /* read targets are overrides */
    const Tercet__Pb__Capture *stream = schema_newest_capture(d, STREAM);
    append_capture(&s, arena)->view = stream && schema_wants_capture(d, stream)
                                          ? stream->view
                                          : TERCET__PB__CAPTURE_VIEW__VIEW_NEW_AND_OLD_IMAGES;
    return encode(&s, arena);
}

/* ---- overrides */

Tercet__Pb__IndexDescriptor *schema_index_override(const Tercet__Pb__ReplicaOverrides *overrides,
                                                   const Tercet__Pb__IndexDescriptor *x) {
    for (size_t i = 0; overrides && schema_is_gsi(x) && i < overrides->n_indexes; i++) {
        Tercet__Pb__IndexDescriptor *o = overrides->indexes[i];
        if (strcmp(o->name, x->name) == 0)
            return o;
    }
    return NULL;
}

Tercet__Pb__IndexDescriptor *schema_add_index_override(Tercet__Pb__ReplicaOverrides *overrides,
                                                       const Tercet__Pb__IndexDescriptor *x,
                                                       struct tc_arena *arena) {
    Tercet__Pb__IndexDescriptor *entry = schema_index_override(overrides, x);
    if (entry)
        return entry;
    entry = proto_arena_new(arena, x->base.descriptor);
    entry->name = proto_arena_text(arena, tc_slice_str(x->name));
    overrides->indexes =
        proto_arena_grow(arena, overrides->indexes, overrides->n_indexes, sizeof(void *));
    overrides->indexes[overrides->n_indexes++] = entry;
    return entry;
}

Tercet__Pb__ReplicaOverrides *schema_copy_overrides(const Tercet__Pb__GlobalMember *m,
                                                    struct tc_arena *arena) {
    return m && m->overrides ? proto_arena_copy(arena, &m->overrides->base)
                             : proto_arena_new(arena, &tercet__pb__replica_overrides__descriptor);
}

void schema_override_read_targets(Tercet__Pb__ReplicaOverrides *overrides,
                                  const Tercet__Pb__TableDescriptor *d, struct tc_arena *arena) {
    overrides->read_scaling = with_tags_of(d->read_scaling, NULL, arena);
    for (size_t i = 0; i < d->n_indexes; i++) {
        const Tercet__Pb__IndexDescriptor *x = d->indexes[i];
        if (x->status != DELETING && (x->read_scaling || schema_index_override(overrides, x)))
            schema_add_index_override(overrides, x, arena)->read_scaling =
                with_tags_of(x->read_scaling, NULL, arena);
    }
}

static void override_units(uint64_t *units, uint64_t override) {
    if (override != 0)
        *units = override;
}

/* An override has no effect while the table has the other billing mode. */
static void apply_overrides(Tercet__Pb__TableDescriptor *s, const Tercet__Pb__ReplicaOverrides *o) {
    bool on_demand = s->billing == TERCET__PB__BILLING_MODE__BILLING_ON_DEMAND;
    if (on_demand)
        override_units(&s->max_read_units, o->max_read_units);
    else
        override_units(&s->rcu, o->rcu);
    if (*o->kms_key_arn && *s->kms_key_arn)
        s->kms_key_arn = o->kms_key_arn;
    if (*o->table_class)
        s->table_class = o->table_class;
    s->read_scaling = o->read_scaling;
    for (size_t i = 0; i < s->n_indexes; i++) {
        const Tercet__Pb__IndexDescriptor *x = schema_index_override(o, s->indexes[i]);
        s->indexes[i]->read_scaling = x ? x->read_scaling : NULL;
        if (x && on_demand)
            override_units(&s->indexes[i]->max_read_units, x->max_read_units);
        else if (x)
            override_units(&s->indexes[i]->rcu, x->rcu);
    }
}

Tercet__Pb__TableDescriptor *schema_settings_unpack(const Tercet__Pb__GlobalConfig *config,
                                                    const Tercet__Pb__GlobalMember *member,
                                                    struct tc_arena *arena) {
    const Tercet__Pb__ReplicaOverrides *overrides = member ? member->overrides : NULL;
    if (config == NULL || !schema_settings_are_valid(proto_slice(config->settings), overrides))
        return NULL;
    Tercet__Pb__TableDescriptor *s = schema_settings_decode(proto_slice(config->settings), arena);
    if (s && overrides)
        apply_overrides(s, overrides);
    return s;
}

static void drop_overrides(Tercet__Pb__ReplicaOverrides *o, const Tercet__Pb__TableDescriptor *old,
                           const Tercet__Pb__TableDescriptor *s) {
    bool switched = old->billing != s->billing;
    if (old->rcu != s->rcu)
        o->rcu = 0;
    if (switched || old->max_read_units != s->max_read_units)
        o->max_read_units = 0;
    if (strcmp(old->table_class, s->table_class) != 0)
        o->table_class = (char *)(uintptr_t)protobuf_c_empty_string;
    if (!*s->kms_key_arn)
        o->kms_key_arn = (char *)(uintptr_t)protobuf_c_empty_string;
    size_t kept = 0;
    for (size_t i = 0; i < o->n_indexes; i++) {
        struct tc_slice name = tc_slice_str(o->indexes[i]->name);
        const Tercet__Pb__IndexDescriptor *before = schema_find_index(old, name);
        const Tercet__Pb__IndexDescriptor *after = schema_find_index(s, name);
        if (before == NULL || after == NULL)
            continue;
        const bool changed =
            before->rcu != after->rcu || before->max_read_units != after->max_read_units;
        if (changed)
            o->indexes[i]->rcu = o->indexes[i]->max_read_units = 0;
        if (!changed || o->indexes[i]->read_scaling)
            o->indexes[kept++] = o->indexes[i];
    }
    o->n_indexes = kept;
}

void schema_settings_replace(Tercet__Pb__GlobalConfig *config, struct tc_slice settings,
                             struct tc_arena *arena) {
    const Tercet__Pb__TableDescriptor *s = schema_settings_decode(settings, arena);
    const Tercet__Pb__TableDescriptor *old =
        schema_settings_decode(proto_slice(config->settings), arena);
    for (size_t i = 0; old && s && i < config->n_members; i++)
        if (config->members[i]->overrides)
            drop_overrides(config->members[i]->overrides, old, s);
    config->settings = proto_bytes(settings);
}

/* ---- a new replica */

static void remember_peers(Tercet__Pb__TableDescriptor *d, struct tc_arena *arena) {
    const Tercet__Pb__GlobalConfig *config = d->global->config;
    for (size_t i = 0; i < config->n_members && d->n_peer_regions < PEER_REGIONS_MAX; i++) {
        const Tercet__Pb__GlobalMember *m = config->members[i];
        if (m->number == d->global->self || schema_has_had_peer(d, tc_slice_str(m->region)))
            continue;
        d->peer_regions =
            proto_arena_grow(arena, d->peer_regions, d->n_peer_regions, sizeof(char *));
        d->peer_regions[d->n_peer_regions++] = m->region;
    }
}

Tercet__Pb__TableDescriptor *schema_settings_new_table(const char *name,
                                                       Tercet__Pb__GlobalState *global,
                                                       const uint8_t random[16], uint64_t now_ms,
                                                       struct tc_arena *arena) {
    const Tercet__Pb__TableDescriptor *s =
        schema_settings_unpack(global->config, schema_member(global, global->self), arena);
    if (s == NULL)
        return NULL;
    char uuid[SCHEMA_UUID_BYTES];
    schema_format_uuid(random, uuid);
    Tercet__Pb__TableDescriptor *d = proto_arena_new(arena, s->base.descriptor);
    d->name = proto_arena_text(arena, tc_slice_str(name));
    d->uuid = proto_arena_text(arena, tc_slice_str(uuid));
    d->created_ms = now_ms;
    d->version = now_ms; /* exceeds any version of a deleted table with this name */
    d->schema_version = 1;
    d->global = global;
    remember_peers(d, arena);
    d->keys = s->keys;
    d->n_keys = s->n_keys;
    copy_table_settings(d, s);
    COPY_TARGETS(d, s, arena);
    schema_raise_warm(d, 0, 0);
    for (size_t i = 0; i < s->n_indexes; i++)
        append_index(d, s->indexes[i], schema_take_index_id(d), arena);
    return d;
}

/* ---- an existing replica */

static Tercet__Pb__IndexDescriptor *find_same_index(const Tercet__Pb__TableDescriptor *d,
                                                    const Tercet__Pb__IndexDescriptor *x,
                                                    struct tc_arena *arena) {
    Tercet__Pb__IndexDescriptor *y = schema_find_index(d, tc_slice_str(x->name));
    return y && are_equal(&definition_of(x, arena)->base, &definition_of(y, arena)->base, arena)
               ? y
               : NULL;
}

static bool has_local_indexes_of(const Tercet__Pb__TableDescriptor *d,
                                 const Tercet__Pb__TableDescriptor *other, struct tc_arena *arena) {
    for (size_t i = 0; i < other->n_indexes; i++)
        if (!other->indexes[i]->global && find_same_index(d, other->indexes[i], arena) == NULL)
            return false;
    return true;
}

/* The keys and the local indexes of a table cannot change. */
static bool is_compatible(const Tercet__Pb__TableDescriptor *d,
                          const Tercet__Pb__TableDescriptor *s, struct tc_arena *arena) {
    bool same = d->n_keys == s->n_keys;
    for (size_t i = 0; same && i < d->n_keys; i++)
        same = are_equal(&d->keys[i]->base, &s->keys[i]->base, arena);
    return same && has_local_indexes_of(d, s, arena) && has_local_indexes_of(s, d, arena);
}

static void apply_to_table(Tercet__Pb__TableDescriptor *d, const Tercet__Pb__TableDescriptor *s) {
    if (d->billing != s->billing || d->rcu != s->rcu || d->wcu != s->wcu)
        d->status = UPDATING;
    if (d->ttl_enabled != s->ttl_enabled || d->ttl_changed_ms != s->ttl_changed_ms ||
        !tc_slice_eq(proto_slice(d->ttl_attribute), proto_slice(s->ttl_attribute)))
        d->schema_version++;
    schema_raise_warm(d, schema_warm_read(s), schema_warm_write(s));
    copy_table_settings(d, s);
}

/* Autoadmin adds partitions to an index only while the index is UPDATING. */
static void resize_index(Tercet__Pb__TableDescriptor *d, Tercet__Pb__IndexDescriptor *x,
                         const Tercet__Pb__IndexDescriptor *wanted) {
    bool resized = x->rcu != wanted->rcu || x->wcu != wanted->wcu ||
                   x->warm_read_units < wanted->warm_read_units ||
                   x->warm_write_units < wanted->warm_write_units;
    if (resized && x->status == ACTIVE)
        d->status = x->status = UPDATING;
    COPY_THROUGHPUT(x, wanted);
}

/* New indexes wait until the obsolete ones are gone, because the two could share a name, disagree
 * on an attribute's type, or exceed a limit together. */
static bool apply_to_indexes(Tercet__Pb__TableDescriptor *d, const Tercet__Pb__TableDescriptor *s,
                             struct tc_arena *arena) {
    bool has_obsolete = false, complete = true;
    for (size_t i = 0; i < d->n_indexes; i++) {
        Tercet__Pb__IndexDescriptor *x = d->indexes[i];
        const Tercet__Pb__IndexDescriptor *wanted = find_same_index(s, x, arena);
        has_obsolete = has_obsolete || wanted == NULL || x->status == DELETING;
        if (x->status == DELETING) {
            complete = complete && wanted == NULL;
        } else if (wanted) {
            resize_index(d, x, wanted);
            COPY_TARGETS(x, wanted, arena);
        } else if (x->status == CREATING && !x->backfilling) {
            complete = false; /* autoadmin is still creating its groups */
        } else {
            schema_delete_index(d, x);
            d->status = UPDATING;
        }
    }
    for (size_t i = 0; i < s->n_indexes; i++) {
        if (find_same_index(d, s->indexes[i], arena))
            continue;
        if (has_obsolete)
            return false;
        append_index(d, s->indexes[i], schema_take_index_id(d), arena);
        d->status = UPDATING;
    }
    return complete;
}

/* Enable a capture like `model`, unless one of its kind is enabled already. */
static void enable_capture(Tercet__Pb__TableDescriptor *d, const Tercet__Pb__Capture *model,
                           uint64_t now_ms, struct tc_arena *arena) {
    const Tercet__Pb__Capture *newest = schema_newest_capture(d, model->kind);
    if (newest && schema_wants_capture(d, newest))
        return;
    uint64_t id = schema_next_capture_id(d, now_ms);
    Tercet__Pb__Capture *c = append_capture(d, arena);
    c->id = id;
    c->kind = model->kind;
    c->view = model->view;
    c->kinesis_arn = model->kinesis_arn;
    c->microseconds = model->microseconds;
    schema_share_properties(c, model);
    d->schema_version++;
}

static bool apply_to_captures(Tercet__Pb__TableDescriptor *d, const Tercet__Pb__Capture *wanted,
                              uint64_t now_ms, struct tc_arena *arena) {
    Tercet__Pb__GlobalState *g = d->global;
    Tercet__Pb__Capture *stream = schema_newest_capture(d, STREAM);
    if (stream && stream->state == TERCET__PB__CAPTURE_STATE__CAPTURE_ENABLED &&
        stream->view != wanted->view)
        schema_disable_capture(d, stream);
    /* After a restore, ids up to those of the deferred captures may have been used. */
    for (size_t i = 0; i < g->n_deferred_captures; i++)
        now_ms = max_u64(now_ms, g->deferred_captures[i]->id + 1);
    enable_capture(d, wanted, now_ms, arena);
    for (size_t i = 0; i < g->n_deferred_captures; i++)
        enable_capture(d, g->deferred_captures[i], now_ms, arena);
    g->n_deferred_captures = 0;
    for (size_t i = 0; i < d->n_captures; i++)
        if (d->captures[i]->state == TERCET__PB__CAPTURE_STATE__CAPTURE_ENABLING)
            return false;
    return true;
}

static bool apply_settings(Tercet__Pb__TableDescriptor *d, uint64_t now_ms,
                           struct tc_arena *arena) {
    const Tercet__Pb__TableDescriptor *s =
        schema_settings_unpack(d->global->config, schema_member(d->global, d->global->self), arena);
    if (s == NULL || !is_compatible(d, s, arena))
        return false;
    remember_peers(d, arena);
    apply_to_table(d, s);
    COPY_TARGETS(d, s, arena);
    bool has_indexes = apply_to_indexes(d, s, arena);
    if (d->global->stage == TERCET__PB__GLOBAL_STAGE__STAGE_FILLING)
        return has_indexes;
    return apply_to_captures(d, s->captures[0], now_ms, arena) && has_indexes;
}

bool schema_settings_apply(Tercet__Pb__TableDescriptor *d, uint64_t now_ms,
                           struct tc_arena *arena) {
    if (d->global == NULL || d->status == DELETING)
        return false;
    if (d->status != CREATING)
        return apply_settings(d, now_ms, arena);
    /* The definition must not change while autoadmin is creating the groups. */
    Tercet__Pb__TableDescriptor *copy = proto_arena_copy(arena, &d->base);
    return apply_settings(copy, now_ms, arena) && are_equal(&copy->base, &d->base, arena);
}
