/* Compares definitions, and derives a target's CreateTable request and the cost of a copy. */
#include "migrate/definition.h"

#include "base/minmax.h"
#include "base/name_text.h"
#include "core/json/json_view.h"

#include <inttypes.h>

enum {
    READ_UNIT_BYTES = 4096,
    WRITE_UNIT_BYTES = 1024,
    /* What a new on-demand table serves anyway. */
    WARM_READS_DEFAULT = 12000,
    WARM_WRITES_DEFAULT = 4000,
    WARM_MAX = 40000,        /* the default quota of one table */
    WARM_STEP = 1000,        /* the write units of one partition */
    WARM_COPY_SECONDS = 120, /* the target's partitions should accept all items in this time */
};

#define EACH_INDEX(x, d)                                                                           \
    for (const struct definition_part *x = (d)->indexes; x < (d)->indexes + (d)->index_count; x++)

/* ---- comparing */

void definition_describe(const struct definition_part *part, struct tc_buf *out) {
    const bool is_vector = part->kind == DEFINITION_VECTOR;
    if (is_vector)
        tc_buf_printf(out, "%s (%" PRIu64 " dimensions, %s)", tc_name_text(part->vector).text,
                      part->dimensions, tc_name_text(part->distance).text);
    for (size_t i = 0; i < part->key_count; i++) {
        const struct definition_key *k = &part->keys[i];
        tc_buf_printf(out, "%s%s (%c%s)", i || is_vector ? ", " : "", tc_name_text(k->name).text,
                      k->type,
                      k->is_sort     ? ", sort key"
                      : k->is_filter ? ", filter"
                                     : "");
    }
    if (part->projection.len > 0)
        tc_buf_printf(out, ", projecting %s", tc_name_text(part->projection).text);
    for (size_t i = 0; i < part->projected_count; i++)
        tc_buf_printf(out, "%s%s", i ? ", " : " ", tc_name_text(part->projected[i]).text);
}

static bool projects_all_of(const struct definition_part *a, const struct definition_part *b) {
    for (size_t i = 0; i < b->projected_count; i++) {
        size_t at = 0;
        while (at < a->projected_count && !tc_slice_eq(a->projected[at], b->projected[i]))
            at++;
        if (at == a->projected_count)
            return false;
    }
    return true;
}

static bool same_key(const struct definition_key *a, const struct definition_key *b) {
    return tc_slice_eq(a->name, b->name) && a->type == b->type && a->is_sort == b->is_sort &&
           a->is_filter == b->is_filter;
}

/* Only the keys of a vector index may be in another position. */
static bool has_keys_of(const struct definition_part *a, const struct definition_part *b) {
    for (size_t i = 0; i < b->key_count; i++) {
        bool found = false;
        for (size_t at = 0; at < a->key_count; at++)
            found |=
                (at == i || a->kind == DEFINITION_VECTOR) && same_key(&a->keys[at], &b->keys[i]);
        if (!found)
            return false;
    }
    return true;
}

static bool same_part(const struct definition_part *a, const struct definition_part *b) {
    return has_keys_of(a, b) && has_keys_of(b, a) && tc_slice_eq(a->projection, b->projection) &&
           projects_all_of(a, b) && projects_all_of(b, a) && tc_slice_eq(a->vector, b->vector) &&
           tc_slice_eq(a->distance, b->distance) && a->dimensions == b->dimensions;
}

static void describe_both(const struct definition_part *source,
                          const struct definition_part *target, struct tc_buf *why) {
    definition_describe(source, why);
    tc_buf_append_str(why, " in the source, but ");
    definition_describe(target, why);
    tc_buf_append_str(why, " in the target");
}

bool definition_same_keys(const struct definition *source, const struct definition *target,
                          struct tc_buf *why) {
    if (same_part(&source->table, &target->table))
        return true;
    tc_buf_append_str(why, "the key is ");
    describe_both(&source->table, &target->table, why);
    return false;
}

static const struct definition_part *find_index(const struct definition *d,
                                                const struct definition_part *like) {
    EACH_INDEX(x, d) {
        if (x->kind == like->kind && tc_slice_eq(x->name, like->name))
            return x;
    }
    return NULL;
}

static void name_index(const struct definition_part *x, const char *rest, struct tc_buf *why) {
    tc_buf_printf(why, "the %s %s %s", definition_kinds[x->kind].noun, tc_name_text(x->name).text,
                  rest);
}

bool definition_same_indexes(const struct definition *source, const struct definition *target,
                             struct tc_buf *why) {
    EACH_INDEX(x, source) {
        const struct definition_part *other = find_index(target, x);
        if (other && same_part(x, other))
            continue;
        name_index(x, other ? "has " : "exists only in the source", why);
        if (other)
            describe_both(x, other, why);
        return false;
    }
    EACH_INDEX(x, target) {
        if (find_index(source, x) == NULL) {
            name_index(x, "exists only in the target", why);
            return false;
        }
    }
    return true;
}

/* ---- tags */

static struct tc_slice tag_text(struct tc_slice tag, const char *member, struct tc_arena *arena) {
    return json_view_text(json_view_get(tag, member), arena);
}

static bool is_mark(struct tc_slice key) {
    return tc_slice_eq(key, TC_SLICE_LIT(DEFINITION_MARK_KEY));
}

static bool is_carried(struct tc_slice key) {
    return !is_mark(key) && !tc_slice_has_prefix(key, TC_SLICE_LIT("aws:"));
}

struct definition_tags definition_count_tags(struct tc_slice tags, struct tc_arena *arena) {
    struct definition_tags t = {0};
    for (struct json_cursor c = json_view_open(tags, arena); json_view_next(&c);) {
        const struct tc_slice key = tag_text(c.value, "Key", arena);
        if (is_mark(key)) {
            t.has_mark = true;
            t.mark = tag_text(c.value, "Value", arena);
        } else if (is_carried(key)) {
            t.carried++;
        } else {
            t.reserved++;
        }
    }
    return t;
}

static void add_tags(struct tc_slice tags, struct tc_buf *out) {
    struct tc_arena arena = {0};
    if (definition_count_tags(tags, &arena).carried > 0) {
        json_add_array(out, "Tags");
        for (struct json_cursor c = json_view_open(tags, &arena); json_view_next(&c);) {
            const struct tc_slice key = tag_text(c.value, "Key", &arena);
            if (!is_carried(key))
                continue;
            json_add_object(out, NULL);
            json_add_string(out, "Key", key);
            json_add_string(out, "Value", tag_text(c.value, "Value", &arena));
            json_close(out, "}");
        }
        json_close(out, "]");
    }
    tc_arena_deinit(&arena);
}

/* ---- throughput */

static uint64_t divide_up(uint64_t a, uint64_t b) {
    return (a + b - 1) / b;
}

/* The units for accessing each item by its key, if all items have the average size. */
static uint64_t units_by_key(const struct definition_part *p, uint64_t unit_bytes) {
    if (p->items == 0)
        return divide_up(p->bytes, unit_bytes);
    return p->items * max_u64(1, divide_up(p->bytes / p->items, unit_bytes));
}

struct definition_warm definition_warm(const struct definition_part *part) {
    const uint64_t for_copy = units_by_key(part, WRITE_UNIT_BYTES) / WARM_COPY_SECONDS;
    const uint64_t reads = max_u64(part->warm_reads, part->provisioned_reads);
    const uint64_t writes = max_u64(max_u64(part->warm_writes, part->provisioned_writes),
                                    divide_up(for_copy, WARM_STEP) * WARM_STEP);
    if (part->kind == DEFINITION_LOCAL || part->kind == DEFINITION_VECTOR ||
        (reads <= WARM_READS_DEFAULT && writes <= WARM_WRITES_DEFAULT))
        return (struct definition_warm){0};
    return (struct definition_warm){min_u64(max_u64(reads, WARM_READS_DEFAULT), WARM_MAX),
                                    min_u64(max_u64(writes, WARM_WRITES_DEFAULT), WARM_MAX)};
}

bool definition_needs_warm(const struct definition *d) {
    EACH_INDEX(x, d) {
        if (definition_warm(x).writes > 0)
            return true;
    }
    return definition_warm(&d->table).writes > 0;
}

struct definition_cost definition_cost(const struct definition *d) {
    const uint64_t scan = max_u64(1, divide_up(d->table.bytes, READ_UNIT_BYTES));
    return (struct definition_cost){.copy = scan,
                                    .verify = scan + units_by_key(&d->table, READ_UNIT_BYTES)};
}

/* ---- CreateTable */

static void add_keys(const struct definition_part *p, struct tc_buf *out) {
    json_add_array(out, "KeySchema");
    for (size_t i = 0; i < p->key_count; i++) {
        json_add_object(out, NULL);
        json_add_string(out, "AttributeName", p->keys[i].name);
        json_add_text(out, "KeyType", p->keys[i].is_sort ? "RANGE" : "HASH");
        json_close(out, "}");
    }
    json_close(out, "]");
}

static void add_vector(const struct definition_part *x, struct tc_buf *out) {
    json_add_object(out, "VectorAttribute");
    json_add_string(out, "AttributeName", x->vector);
    json_close(out, "}");
    json_add_u64(out, "Dimensions", x->dimensions);
    json_add_string(out, "DistanceFunction", x->distance);
    if (x->key_count == 0)
        return;
    json_add_array(out, "SearchSchema");
    for (size_t i = 0; i < x->key_count; i++) {
        json_add_object(out, NULL);
        json_add_string(out, "AttributeName", x->keys[i].name);
        json_add_text(out, "SearchSchemaElementType",
                      x->keys[i].is_filter ? "INLINE_FILTER" : "HASH");
        json_close(out, "}");
    }
    json_close(out, "]");
}

static void add_warm(const struct definition_part *p, struct tc_buf *out) {
    const struct definition_warm warm = definition_warm(p);
    if (warm.writes == 0)
        return;
    json_add_object(out, "WarmThroughput");
    json_add_u64(out, "ReadUnitsPerSecond", warm.reads);
    json_add_u64(out, "WriteUnitsPerSecond", warm.writes);
    json_close(out, "}");
}

/* `defined` holds the names that have been added, as slices. */
static void add_attributes_of(const struct definition_part *p, struct tc_buf *defined,
                              struct tc_buf *out) {
    for (const struct definition_key *k = p->keys; k < p->keys + p->key_count; k++) {
        bool is_new = true;
        for (size_t at = 0; is_new && at < defined->len; at += sizeof k->name) {
            struct tc_slice name;
            memcpy(&name, defined->data + at, sizeof name);
            is_new = !tc_slice_eq(name, k->name);
        }
        if (!is_new)
            continue;
        tc_buf_append(defined, &k->name, sizeof k->name);
        json_add_object(out, NULL);
        json_add_string(out, "AttributeName", k->name);
        json_add_string(out, "AttributeType", tc_slice(&k->type, 1));
        json_close(out, "}");
    }
}

/* CreateTable rejects the definition of an attribute that no key uses. */
static void add_attributes(const struct definition *d, struct tc_buf *out) {
    struct tc_buf defined = {0};
    json_add_array(out, "AttributeDefinitions");
    add_attributes_of(&d->table, &defined, out);
    EACH_INDEX(x, d) {
        add_attributes_of(x, &defined, out);
    }
    json_close(out, "]");
    tc_buf_deinit(&defined);
}

static void add_projection(const struct definition_part *x, struct tc_buf *out) {
    json_add_object(out, "Projection");
    json_add_string(out, "ProjectionType", x->projection);
    if (x->projected_count > 0) {
        json_add_array(out, "NonKeyAttributes");
        for (size_t i = 0; i < x->projected_count; i++)
            json_add_string(out, NULL, x->projected[i]);
        json_close(out, "]");
    }
    json_close(out, "}");
}

/* CreateTable rejects an empty list. */
static void add_indexes(const struct definition *d, enum definition_kind kind, bool is_warm,
                        struct tc_buf *out) {
    size_t count = 0;
    EACH_INDEX(x, d) {
        if (x->kind != kind)
            continue;
        if (count++ == 0)
            json_add_array(out, definition_kinds[kind].member);
        json_add_object(out, NULL);
        json_add_string(out, "IndexName", x->name);
        if (kind == DEFINITION_VECTOR)
            add_vector(x, out);
        else
            add_keys(x, out);
        add_projection(x, out);
        if (is_warm)
            add_warm(x, out);
        json_close(out, "}");
    }
    if (count > 0)
        json_close(out, "]");
}

void definition_write_create(const struct definition *d, const char *name, struct tc_slice tags,
                             bool is_warm, struct tc_buf *out) {
    json_begin(out);
    json_add_text(out, "TableName", name);
    json_add_text(out, "BillingMode", "PAY_PER_REQUEST");
    add_attributes(d, out);
    add_keys(&d->table, out);
    for (enum definition_kind kind = DEFINITION_LOCAL; kind < DEFINITION_KINDS; kind++)
        add_indexes(d, kind, is_warm, out);
    json_add_nonempty(out, "TableClass", d->table_class);
    if (d->is_protected)
        json_add_bool(out, "DeletionProtectionEnabled", true);
    if (is_warm)
        add_warm(&d->table, out);
    add_tags(tags, out);
    json_close(out, "}");
}
