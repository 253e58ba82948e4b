/* Finds what carries over, and what would stop the copy. */
#include "check_private.h"

#include "base/alloc.h"
#include "base/name_text.h"
#include "core/index/index.h"
#include "core/json/json_view.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

/* 4,096 partitions of 10 GB, as in docs/reference/limits.md. */
#define TERCET_TABLE_BYTES UINT64_C(40960000000000)

struct tc_buf *check__add(struct check_table *t, enum check_kind kind, const char *subject,
                          const char *format, ...) {
    struct check_line **end = &t->lines;
    while (*end)
        end = &(*end)->next;
    struct check_line *line = *end = tc_calloc(1, sizeof *line);
    *line = (struct check_line){.kind = kind, .subject = subject};
    t->has_problem |= kind == CHECK_PROBLEM;

    va_list args, again;
    va_start(args, format);
    va_copy(again, args);
    const size_t len = (size_t)vsnprintf(NULL, 0, format, args);
    (void)vsnprintf((char *)tc_buf_reserve(&line->text, len + 1), len + 1, format, again);
    line->text.len = len;
    va_end(again);
    va_end(args);
    return &line->text;
}

bool check__goes_to_tercet(const struct check_table *t) {
    return t->plan->target == NULL || !side_is_aws(t->plan->target);
}

/* ---- the source */

static void add_definition(struct check_table *t) {
    const struct definition *d = &t->source.definition;
    definition_describe(&d->table, check__add(t, CHECK_CARRIED, "key", "%s", ""));
    for (const struct definition_part *x = d->indexes; x < d->indexes + d->index_count; x++) {
        definition_describe(x, check__add(t, CHECK_CARRIED, definition_kinds[x->kind].noun,
                                          "%s on ", tc_name_text(x->name).text));
        if (tables__has_status(x, "CREATING"))
            check__add(t, CHECK_NOTE, definition_kinds[x->kind].noun,
                       "%s is still being created. Start the copy when it is active.",
                       tc_name_text(x->name).text);
    }
    if (d->table_class.len > 0)
        check__add(t, CHECK_CARRIED, "table class", "%s", tc_name_text(d->table_class).text);
    if (d->is_protected)
        check__add(t, CHECK_CARRIED, "deletion protection", "enabled");
}

static void add_warm_throughput(struct check_table *t) {
    const struct definition *d = &t->source.definition;
    const struct definition_warm warm = definition_warm(&d->table);
    if (!definition_needs_warm(d))
        return;
    if (!check__goes_to_tercet(t))
        check__add(t, CHECK_NOT_CARRIED, "warm throughput",
                   "DynamoDB charges for it, so the target starts with 4,000 write units per "
                   "second and grows with the load. For more, create the target yourself.");
    else if (warm.writes > 0)
        check__add(t, CHECK_CARRIED, "warm throughput",
                   "%" PRIu64 " read and %" PRIu64 " write units per second, for the source's "
                   "traffic and for the copy",
                   warm.reads, warm.writes);
    else
        check__add(t, CHECK_CARRIED, "warm throughput", "for the busy or large global indexes");
}

static void add_tags(struct check_table *t) {
    const struct definition_tags tags = definition_count_tags(t->source.tags, &t->source.arena);
    if (tags.carried > 0)
        check__add(t, CHECK_CARRIED, "tags", "%zu", tags.carried);
    if (tags.reserved > 0)
        check__add(t, CHECK_NOT_CARRIED, "tags",
                   "%zu with the prefix aws:, which only AWS can assign.", tags.reserved);
    if (tags.carried >= DEFINITION_TAGS_MAX)
        check__add(t, CHECK_NOTE, "tags",
                   "The target has no room for the tag " TABLES_MARK_KEY ", which keeps a second "
                   "migration from running in the other direction. Remove a tag to make room.");
    if (t->source.mark[0])
        check__add(t, CHECK_NOTE, "migration",
                   "The source has the tag " TABLES_MARK_KEY ", so it is the target of a "
                   "migration that has not been cut over.");
}

static void add_ttl(struct check_table *t) {
    if (t->source.ttl_attribute.len == 0)
        return;
    check__add(t, CHECK_CARRIED, "TTL", "the attribute %s, from the cutover on",
               tc_name_text(t->source.ttl_attribute).text);
    check__add(t, CHECK_NOTE, "TTL",
               "Tercet deletes an item within seconds of its expiry, and DynamoDB within days. %s",
               check__goes_to_tercet(t)
                   ? "Items that have already expired are deleted right after the cutover."
                   : "Check that the application ignores expired items.");
}

static void check_stream_access(struct check_table *t) {
    struct tables_call c = {0};
    struct tc_buf *body =
        tables__begin(&c, "DescribeStream", "StreamArn", tc_slice_str(t->source.stream_arn));
    json_add_u64(body, "Limit", 1);
    json_close(body, "}");
    if (!tables__send(t->plan->source, &c)) {
        side_print_failure(t->plan->source, &c.call);
        check__add(t, CHECK_PROBLEM, "stream",
                   "DescribeStream failed. Check the permissions for the stream, and "
                   "--from-streams.");
    }
    tables__call_deinit(t->plan->source, &c);
}

static void add_stream(struct check_table *t) {
    if (t->source.stream_view[0] == 0) {
        check__add(t, CHECK_NOTE, "stream",
                   "The source has none. The copy needs --enable-stream, which enables one.");
        return;
    }
    check__add(t, CHECK_CARRIED, "stream", "%s, from the cutover on, with a new ARN",
               t->source.stream_view);
    check__add(t, CHECK_NOT_CARRIED, "stream consumers",
               "Lambda triggers and other readers keep the old stream, and cannot be listed "
               "through this API. Move them at the cutover%s, and stop them on the old side "
               "before `reverse`.",
               check__goes_to_tercet(t) ? " (see `tercet trigger`)" : "");
    if (side_is_aws(t->plan->source))
        check__add(t, CHECK_NOTE, "stream",
                   "The migration is one more reader of each shard. DynamoDB may throttle more "
                   "than two, or more than one in a global table.");
    if (t->source.stream_arn[0])
        check_stream_access(t);
}

static void add_limits(struct check_table *t) {
    const struct definition *d = &t->source.definition;
    size_t counts[DEFINITION_KINDS] = {0};
    for (size_t i = 0; i < d->index_count; i++)
        counts[d->indexes[i].kind]++;
    const size_t globals = counts[DEFINITION_GLOBAL], vectors = counts[DEFINITION_VECTOR];
    if (vectors > 0)
        check__add(t, CHECK_NOTE, "vectors",
                   "An item that is older than a vector index may have an invalid vector. The "
                   "target rejects such an item, which blocks the cutover until you correct it.");
    if (globals > 0)
        check__add(t, CHECK_NOTE, "index keys",
                   "An item that is older than a global index may have an invalid key for it. The "
                   "target rejects such an item, which blocks the cutover until you correct it.");
    if (!check__goes_to_tercet(t))
        return;
    if (globals > INDEX_GLOBAL_MAX)
        check__add(t, CHECK_PROBLEM, "limits",
                   "The table has %zu global indexes, and Tercet allows %d. Delete some.", globals,
                   INDEX_GLOBAL_MAX);
    if (vectors > INDEX_VECTOR_MAX)
        check__add(t, CHECK_PROBLEM, "limits",
                   "The table has %zu vector indexes, and Tercet allows %d. Delete some.", vectors,
                   INDEX_VECTOR_MAX);
    if (counts[DEFINITION_LOCAL] > 0)
        check__add(t, CHECK_NOTE, "limits",
                   "In Tercet, an item and its local index rows must fit in 2 MiB when encoded. "
                   "Only large items that consist of very small values exceed this.");
    if (d->table.bytes > TERCET_TABLE_BYTES)
        check__add(t, CHECK_NOTE, "limits",
                   "The table is larger than Tercet's 4,096 partitions of 10 GB. Raise "
                   "autoadmin's --partition-bytes.");
}

/* This costs one read unit or a few, and shows that the copy may scan. */
static void check_scan(struct check_table *t) {
    bool is_empty;
    if (!tables__is_empty(t->plan->source, t->source_name, &is_empty))
        check__add(t, CHECK_PROBLEM, "source", "Scan failed; the error is on standard error.");
    else if (!is_empty && (t->source.items == 0 || t->source.bytes == 0))
        check__add(t, CHECK_NOTE, "size",
                   "The table has items, but reports no %s. The estimates are too low.",
                   t->source.items == 0 ? "item count yet" : "size");
}

static void check_source(struct check_table *t) {
    const tc_err err = tables_read(t->plan->source, t->source_name, &t->source);
    const struct definition_part *table = &t->source.definition.table;
    if (err == TC_ENOTFOUND) {
        check__add(t, CHECK_PROBLEM, "source",
                   "The table does not exist. Check its name and region.");
    } else if (err != TC_OK) {
        check__add(t, CHECK_PROBLEM, "source",
                   "The table could not be read; the error is on standard error.");
    } else if (!tables__is_usable(&t->source) || tables__has_status(table, "CREATING")) {
        check__add(t, CHECK_PROBLEM, "source", "The status is %s. Check again when it is ACTIVE.",
                   tc_name_text(table->status).text);
    } else {
        t->is_read = true;
        add_definition(t);
        add_warm_throughput(t);
        add_tags(t);
        add_ttl(t);
        add_stream(t);
        check__add_settings(t);
        add_limits(t);
        check_scan(t);
    }
}

/* ---- the target */

static const char *obstruct(struct check_table *t, struct tc_slice why) {
    check__add(t, CHECK_PROBLEM, "target", "The table is in the way: %.*s.", TC_SLICE_ARGS(why));
    return "in-the-way";
}

static const char *fail_target(struct check_table *t) {
    check__add(t, CHECK_PROBLEM, "target",
               "The table could not be read; the error is on standard error.");
    return "unknown";
}

/* Returns the state of the target's table. */
static const char *check_existing(struct check_table *t, const struct table_facts *target,
                                  struct tc_buf *why) {
    bool is_empty = true;
    if (strcmp(t->source.mark, target->id) == 0)
        return obstruct(t, TC_SLICE_LIT("it is the source of a migration in the other direction; "
                                        "finish that one with `tercet migrate cutover`"));
    if (!tables__suits(&t->source, target, why))
        return obstruct(t, tc_buf_slice(why));
    if (strcmp(target->mark, t->source.id) == 0) {
        check__add(t, CHECK_NOTE, "target",
                   "A migration from this source has begun. Resume it with `tercet migrate copy` "
                   "and its --state directory.");
        return "migrating";
    }
    if (target->mark[0])
        return obstruct(t, TC_SLICE_LIT("it is the target of another migration; if that one has "
                                        "been abandoned, remove the tag " TABLES_MARK_KEY));
    if (!tables__has_status(&target->definition.table, "CREATING") &&
        !tables__is_empty(t->plan->target, target->name, &is_empty))
        return fail_target(t);
    if (!is_empty)
        return obstruct(t, TC_SLICE_LIT(TABLES_NOT_EMPTY_TEXT));
    check__add(t, CHECK_NOTE, "target",
               "The table exists, is empty, and has the same keys and indexes. The copy uses it, "
               "and leaves its settings and tags as they are.");
    return "empty";
}

static const char *check_target(struct check_table *t) {
    struct table_facts target = {0};
    struct tc_buf why = {0};
    const char *state = "absent";
    const tc_err err = tables_read(t->plan->target, t->target_name, &target);
    if (err == TC_ENOTFOUND)
        check__add(t, CHECK_NOTE, "target", "The table does not exist. The copy creates it.");
    else
        state = err == TC_OK ? check_existing(t, &target, &why) : fail_target(t);
    tc_buf_deinit(&why);
    table_facts_deinit(&target);
    return state;
}

/* ---- all tables */

static void add_to_totals(const struct check_table *t, struct check_totals *totals) {
    totals->tables++;
    totals->with_problems += t->has_problem;
    if (!t->is_read)
        return;
    const struct definition_cost cost = definition_cost(&t->source.definition);
    totals->cost.copy += cost.copy;
    totals->cost.verify += cost.verify;
    totals->without_stream += t->source.stream_view[0] == 0;
}

static void check_table_deinit(struct check_table *t) {
    while (t->lines) {
        struct check_line *line = t->lines;
        t->lines = line->next;
        tc_buf_deinit(&line->text);
        free(line);
    }
    table_facts_deinit(&t->source);
}

int check_run(const struct check_plan *plan) {
    struct check_totals totals = {0};
    check__print_begin(plan);
    for (size_t i = 0; i < plan->state->table_count; i++) {
        const struct migrate_replica *sides = plan->state->tables[i].sides;
        struct check_table t = {.plan = plan,
                                .source_name = sides[MIGRATE_SOURCE].name,
                                .target_name = sides[MIGRATE_TARGET].name};
        check_source(&t);
        if (plan->target)
            t.target_state = t.is_read ? check_target(&t) : "unknown";
        check__print_table(&t, i == 0);
        add_to_totals(&t, &totals);
        check_table_deinit(&t);
    }
    check__print_end(plan, &totals);
    return totals.with_problems > 0;
}
