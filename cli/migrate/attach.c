/* Connects a migration's state to the tables on both sides, and prepares those of a new one. */
#include "run.h"

#include "base/alloc.h"

#include <stdio.h>

enum {
    ACTIVITIES = 4, /* that each use up to --connections connections */
    RECHECK_MS = 2000,
};

static void override(char *saved, const char *given, size_t size) {
    if (given[0])
        (void)snprintf(saved, size, "%s", given);
}

bool run_connect(struct run *r) {
    static const char *const LABELS[] = {"the source", "the target"}, *const OPTIONS[] = {"--from",
                                                                                          "--to"};
    struct client_target unused;
    client_target_init(&unused);
    r->client = client_new(&unused, (uint32_t)r->options->connections * ACTIVITIES);
    for (enum migrate_side side = 0; side < MIGRATE_SIDES; side++) {
        struct migrate_endpoint *e = &r->state.endpoints[side];
        const struct migrate_endpoint *given = &r->options->given.endpoints[side];
        override(e->url, given->url, sizeof e->url);
        override(e->streams_url, given->streams_url, sizeof e->streams_url);
        override(e->ca, given->ca, sizeof e->ca);
        override(e->region, given->region, sizeof e->region);
        override(e->profile, given->profile, sizeof e->profile);
        if (e->url[0] == '\0')
            continue;
        r->sides[side] = side_open(r->client, e, LABELS[side], OPTIONS[side]);
        if (r->sides[side] == NULL)
            return false;
        /* A stream's ARN can depend on the region, so another environment must not change it. */
        override(e->region, side_region(r->sides[side]), sizeof e->region);
    }
    return true;
}

bool run_take_tables(struct run *r) {
    struct migrate_state *given = &r->options->given;
    struct tc_buf names = {0};
    bool ok = given->table_count > 0 || tables_list(r->sides[MIGRATE_SOURCE], &names);
    for (size_t at = 0; ok && at < names.len; at += strlen((const char *)names.data + at) + 1) {
        struct migrate_table *t = migrate_state_add_table(&r->state);
        for (enum migrate_side side = 0; side < MIGRATE_SIDES; side++)
            override(t->sides[side].name, (const char *)names.data + at, MIGRATE_NAME_BYTES);
    }
    tc_buf_deinit(&names);
    for (size_t i = 0; i < given->table_count; i++)
        memcpy(migrate_state_add_table(&r->state)->sides, given->tables[i].sides,
               sizeof given->tables[i].sides);
    return ok && (r->state.table_count > 0 ||
                  run_error(r, "%s has no table; check --from and --from-region",
                            side_url(r->sides[MIGRATE_SOURCE])));
}

/* ---- one table */

static void set_bytes(struct tc_buf *to, struct tc_slice bytes) {
    tc_buf_clear(to);
    tc_buf_append_slice(to, bytes);
}

static tc_err read_facts(struct run *r, size_t index, enum migrate_side side) {
    if (r->tables == NULL)
        r->tables = tc_calloc(r->state.table_count, sizeof *r->tables);
    return tables_read(r->sides[side], r->state.tables[index].sides[side].name,
                       &r->tables[index].facts[side]);
}

bool run_read_table(struct run *r, size_t index, enum migrate_side side) {
    struct migrate_table *t = &r->state.tables[index];
    struct migrate_replica *replica = &t->sides[side];
    const tc_err err = read_facts(r, index, side);
    const struct table_facts *f = &r->tables[index].facts[side];
    if (err == TC_ENOTFOUND)
        return run_error(r, "%s (%s) has no table %s", side_label(r->sides[side]),
                         side_url(r->sides[side]), replica->name);
    if (err != TC_OK)
        return false;
    if (replica->id[0] && strcmp(replica->id, f->id) != 0)
        return run_error(r,
                         "the table %s in %s (%s) is not the one that this migration began with. "
                         "If it was created again, begin a new migration with another --state.",
                         replica->name, side_label(r->sides[side]), side_url(r->sides[side]));
    memcpy(replica->id, f->id, sizeof replica->id);
    set_bytes(&replica->ttl_attribute, f->ttl_attribute);
    if (side == MIGRATE_TARGET) {
        memcpy(replica->stream_arn, f->stream_arn, sizeof replica->stream_arn);
        return true;
    }
    set_bytes(&t->key_names[0], f->key_names[0]);
    set_bytes(&t->key_names[1], f->key_names[1]);
    if (t->pass == MIGRATE_COPY || t->items == 0)
        t->items = f->items;
    t->bytes = f->bytes;
    return true;
}

bool run_check_direction(const struct run *r, size_t index) {
    const struct table_facts *source = &r->tables[index].facts[MIGRATE_SOURCE],
                             *target = &r->tables[index].facts[MIGRATE_TARGET];
    if (strcmp(source->id, target->id) == 0)
        return run_error(r, "%s: the source and the target are the same table", source->name);
    if (strcmp(source->mark, target->id) == 0)
        return run_error(r,
                         "%s: a migration runs in the other direction, and both at once would "
                         "lose writes. Cut that one over first. If it was abandoned, remove the "
                         "tag " TABLES_MARK_KEY " from this table.",
                         source->name);
    if (target->mark[0] && strcmp(target->mark, source->id) != 0)
        return run_error(r,
                         "%s is the target of a migration from another table. If that one was "
                         "abandoned, remove the tag " TABLES_MARK_KEY ".",
                         target->name);
    return true;
}

/* ---- streams and marks */

static bool check_consent(const struct run *r, size_t index) {
    const struct table_facts *source = &r->tables[index].facts[MIGRATE_SOURCE];
    if (source->stream_arn[0] || r->options->enable_stream)
        return true;
    if (r->state.phase == MIGRATE_PREPARING)
        return run_error(r,
                         "%s has no stream, so its changes cannot be followed. Add "
                         "--enable-stream to let this command enable one in the source.",
                         source->name);
    return run_error(
        r,
        "%s: the source's stream has been disabled, so changes may be missing and "
        "the cutover is blocked. The application must keep using the source. Run "
        "`tercet migrate %s --enable-stream` to enable one and verify the table again.",
        source->name, r->state.is_reversed ? "reverse" : "copy");
}

/* The protocol would retry a wrong streams endpoint forever. */
static bool reaches_streams(const struct run *r) {
    struct tc_buf body = {0}, response = {0};
    trigger_put_describe(&body, r->state.tables[0].sides[MIGRATE_SOURCE].stream_arn, "", "");
    const tc_err err = side_request(r->sides[MIGRATE_SOURCE], "DescribeStream", tc_buf_slice(&body),
                                    "ResourceNotFoundException", &response);
    tc_buf_deinit(&body);
    tc_buf_deinit(&response);
    return err != TC_EUNAVAILABLE;
}

static bool follow_stream(struct run *r, size_t index) {
    struct migrate_table *t = &r->state.tables[index];
    struct side *side = r->sides[MIGRATE_SOURCE];
    struct table_facts *f = &r->tables[index].facts[MIGRATE_SOURCE];
    const char *name = t->sides[MIGRATE_SOURCE].name;
    if (f->stream_arn[0] == '\0') {
        run_say(r, "%s: enabling a stream in the source.", name);
        if (!tables_set_stream(side, name, t->stream_view[0] ? t->stream_view : "KEYS_ONLY"))
            return false;
    }
    const bool is_known =
        f->stream_arn[0] && strcmp(t->sides[MIGRATE_SOURCE].stream_arn, f->stream_arn) == 0;
    if (!is_known && !tables_wait(side, name, f))
        return false;
    if (f->stream_arn[0] == '\0')
        return run_error(r, "%s: the source has no stream, although one was just enabled", name);
    if (!t->has_gap && t->since_ms > 0 &&
        strcmp(t->sides[MIGRATE_SOURCE].stream_arn, f->stream_arn) != 0)
        run_print_finding(
            r, &(struct migrate_finding){.kind = MIGRATE_GAP,
                                         .table = t,
                                         .text = TC_SLICE_LIT("its stream was replaced")});
    migrate_table_set_stream(t, f->stream_arn, run_now_ms(r));
    override(t->stream_view, f->stream_view, sizeof t->stream_view);
    return true;
}

static bool has_room_for_mark(const struct table_facts *f) {
    struct tc_arena arena = {0};
    const struct definition_tags tags = definition_count_tags(f->tags, &arena);
    tc_arena_deinit(&arena);
    return f->supports_tags && tags.carried < DEFINITION_TAGS_MAX;
}

/* A cutover gives the target a stream and removes its mark. If the target has no room for a mark,
 * only a stream that the state does not know shows that. */
static bool check_target_is_idle(const struct run *r, size_t index, const char *known_arn) {
    const struct table_facts *source = &r->tables[index].facts[MIGRATE_SOURCE],
                             *target = &r->tables[index].facts[MIGRATE_TARGET];
    const bool is_new = r->state.phase == MIGRATE_PREPARING;
    const char *danger = is_new ? "the application may have been cut over to it, and --no-copy "
                                  "would undo its writes"
                                : "it may have been cut over with another copy of this state";
    if (target->mark[0] || target->stream_arn[0] == '\0')
        return true;
    if (has_room_for_mark(target))
        return run_error(r,
                         "%s in the target %s, so %s. If the application does not use it, give it "
                         "the tag " TABLES_MARK_KEY "=%s.",
                         target->name, is_new ? "has a stream" : "has lost its tag", danger,
                         source->id);
    return strcmp(known_arn, target->stream_arn) == 0 ||
           run_error(r,
                     "%s in the target has a stream, so %s. If the application does not use it, "
                     "disable that stream.",
                     target->name, danger);
}

static bool mark_target(struct run *r, size_t index) {
    const struct table_facts *source = &r->tables[index].facts[MIGRATE_SOURCE],
                             *target = &r->tables[index].facts[MIGRATE_TARGET];
    if (target->mark[0])
        return true;
    const tc_err err = tables_set_mark(r->sides[MIGRATE_TARGET], target, source->id);
    if (err == TC_ELIMIT)
        run_error(r,
                  "warning: %s in the target has no room for the tag " TABLES_MARK_KEY
                  ", so a migration in the other direction would not notice this one",
                  target->name);
    return err == TC_OK || err == TC_ELIMIT;
}

/* ---- TTL */

bool run_check_ttl(const struct run *r, size_t index) {
    const struct table_facts *facts = r->tables[index].facts;
    const struct tc_slice ttl = facts[MIGRATE_TARGET].ttl_attribute;
    return ttl.len == 0 || tc_slice_eq(ttl, facts[MIGRATE_SOURCE].ttl_attribute) ||
           run_error(r,
                     "%s in the target has a TTL that the source lacks, which deletes items that "
                     "the source keeps. Disable TTL there, and run the command again.",
                     facts[MIGRATE_TARGET].name);
}

/* A verification allows for the items that either side's TTL may delete, and no record shows what
 * the target's TTL has deleted. The gap is saved, because nothing shows it once TTL is disabled. */
static bool follow_ttl(struct run *r, size_t index, const struct tc_buf known[MIGRATE_SIDES]) {
    struct migrate_table *t = &r->state.tables[index];
    const bool ok = run_check_ttl(r, index);
    bool has_changed = !ok;
    for (enum migrate_side side = 0; side < MIGRATE_SIDES; side++)
        has_changed |=
            known[side].len > 0 &&
            !tc_slice_eq(tc_buf_slice(&known[side]), r->tables[index].facts[side].ttl_attribute);
    if (!has_changed || t->has_gap)
        return ok;
    t->has_gap = true;
    run_print_finding(r, &(struct migrate_finding){.kind = MIGRATE_GAP,
                                                   .table = t,
                                                   .text = TC_SLICE_LIT("its TTL was changed")});
    return run_save(r) && ok;
}

/* ---- a migration that has begun */

static bool check_table(struct run *r, size_t index) {
    const struct migrate_replica *saved = r->state.tables[index].sides;
    struct tc_buf ttl[MIGRATE_SIDES] = {0};
    char target_arn[TRIGGER_ARN_BYTES];
    memcpy(target_arn, saved[MIGRATE_TARGET].stream_arn, sizeof target_arn);
    for (enum migrate_side side = 0; side < MIGRATE_SIDES; side++)
        set_bytes(&ttl[side], tc_buf_slice(&saved[side].ttl_attribute));
    const bool ok =
        run_read_table(r, index, MIGRATE_SOURCE) && run_read_table(r, index, MIGRATE_TARGET) &&
        run_check_direction(r, index) &&
        (r->state.phase != MIGRATE_FOLLOWING || check_target_is_idle(r, index, target_arn)) &&
        follow_ttl(r, index, ttl) && check_consent(r, index);
    for (enum migrate_side side = 0; side < MIGRATE_SIDES; side++)
        tc_buf_deinit(&ttl[side]);
    return ok;
}

bool run_attach(struct run *r) {
    bool ok = true;
    for (size_t i = 0; ok && i < r->state.table_count; i++)
        ok = check_table(r, i);
    for (size_t i = 0; ok && i < r->state.table_count; i++)
        ok = mark_target(r, i) && follow_stream(r, i) && !*r->interrupted;
    return ok && reaches_streams(r);
}

/* A new tag can take a while to appear, so only the loss of one that was seen counts. The protocol
 * decides how long an unreachable target is retried. */
bool run_recheck_targets(struct run *r) {
    if (run_now_ms(r) < r->rechecked_ms + RECHECK_MS || r->status.trouble)
        return true;
    const size_t index = r->recheck_count++ % r->state.table_count;
    struct table_facts *known = &r->tables[index].facts[MIGRATE_TARGET], now = {0};
    const bool is_read = tables_read(r->sides[MIGRATE_TARGET], known->name, &now) == TC_OK;
    const bool is_cut_over = is_read && now.stream_arn[0] && !now.mark[0] &&
                             (known->mark[0] || strcmp(known->stream_arn, now.stream_arn) != 0);
    override(known->mark, now.mark, sizeof known->mark);
    table_facts_deinit(&now);
    r->rechecked_ms = run_now_ms(r);
    return !is_cut_over ||
           run_error(r,
                     "%s in the target may have been cut over with another state directory, so "
                     "this command has stopped writing to it. Continue with that directory.",
                     known->name);
}

/* ---- a new migration */

static bool check_new_table(struct run *r, size_t index) {
    if (!run_read_table(r, index, MIGRATE_SOURCE))
        return false;
    /* A table that is still being restored has no tags or TTL yet. */
    struct table_facts *source = &r->tables[index].facts[MIGRATE_SOURCE];
    if (!tables_wait(r->sides[MIGRATE_SOURCE], source->name, source))
        return false;
    const tc_err err = read_facts(r, index, MIGRATE_TARGET);
    const struct table_facts *facts = r->tables[index].facts;
    if (err == TC_OK && (!run_check_direction(r, index) ||
                         !tables_check_target(r->sides[MIGRATE_TARGET], &facts[MIGRATE_SOURCE],
                                              &facts[MIGRATE_TARGET], !r->options->no_copy)))
        return false;
    if (err == TC_OK && r->options->no_copy && !check_target_is_idle(r, index, ""))
        return false;
    if (err == TC_ENOTFOUND && r->options->no_copy)
        return run_error(r, "the target has no table %s, so it needs a copy; remove --no-copy",
                         r->state.tables[index].sides[MIGRATE_TARGET].name);
    r->tables[index].has_target = err == TC_OK;
    return (err == TC_OK || err == TC_ENOTFOUND) && check_consent(r, index);
}

static bool create_target(struct run *r, size_t index) {
    const char *name = r->state.tables[index].sides[MIGRATE_TARGET].name;
    if (r->tables[index].has_target)
        return true;
    run_say(r, "%s: creating the table in the target.", name);
    return tables_create(r->sides[MIGRATE_TARGET], name, &r->tables[index].facts[MIGRATE_SOURCE]);
}

/* Nothing is changed until every table has passed its checks. */
bool run_prepare(struct run *r) {
    const size_t count = r->state.table_count;
    bool ok = true;
    for (size_t i = 0; i < count && !*r->interrupted; i++) {
        r->state.tables[i].pass = r->options->no_copy ? MIGRATE_VERIFY_SOURCE : MIGRATE_COPY;
        ok &= check_new_table(r, i);
    }
    ok = ok && !*r->interrupted && run_save(r);
    for (size_t i = 0; ok && i < count; i++)
        ok = create_target(r, i) && !*r->interrupted;
    for (size_t i = 0; ok && i < count; i++)
        ok = tables_wait(r->sides[MIGRATE_TARGET], r->state.tables[i].sides[MIGRATE_TARGET].name,
                         &r->tables[i].facts[MIGRATE_TARGET]);
    return ok;
}
