/* The daemons, and their I/O on the model. */
#include "world.h"

#include "base/minmax.h"
#include "proto/bytes.h"

#include <stdio.h>
#include <stdlib.h>

/* Let other things happen, and sometimes fail. */
static tc_err yield(void) {
    if (!world.faults)
        return TC_OK;
    if (chance(40))
        world_step();
    for (struct daemon *d = world.daemons; d < world.daemons + DAEMONS; d++)
        if (!d->busy && chance(150))
            world_require(daemon_check(d) != TC_ECORRUPT, "a check reports damage");
    return chance(200) ? TC_EUNAVAILABLE : TC_OK;
}

/* ---- system records */

struct record *record_find(const char *kind, struct tc_slice name) {
    for (struct record *r = world.records + world.record_count; r-- > world.records;)
        if (strcmp(r->kind, kind) == 0 && tc_slice_eq(tc_slice_str(r->name), name))
            return r;
    return NULL;
}

void record_put(const char *kind, struct tc_slice name, struct tc_slice data) {
    struct record *r = record_find(kind, name);
    if (r == NULL) {
        TC_ASSERT(world.record_count < RECORDS_MAX);
        r = &world.records[world.record_count++];
        for (; r > world.records && tc_slice_cmp(tc_slice_str(r[-1].name), name) > 0; r--)
            r[0] = r[-1];
        *r = (struct record){.kind = kind};
        memcpy(r->name, name.data, name.len);
    }
    r->version++;
    tc_buf_clear(&r->data);
    tc_buf_append_slice(&r->data, data);
}

void record_delete(struct record *r) {
    tc_buf_deinit(&r->data);
    memmove(r, r + 1, (size_t)(&world.records[--world.record_count] - r) * sizeof *r);
}

static tc_err read_records(void *user, const char *kind, const char *first, const char *last,
                           struct tc_arena *arena, struct catalog_records *ret) {
    (void)user;
    *ret =
        (struct catalog_records){.at = tc_arena_alloc(arena, world.record_count * sizeof *ret->at)};
    for (const struct record *r = world.records; r < world.records + world.record_count; r++)
        if (r->kind[1] == kind[1] && strcmp(r->kind, kind) == 0 && strcmp(r->name, first) >= 0 &&
            (last[0] == '\0' || strcmp(r->name, last) <= 0))
            ret->at[ret->count++] = (struct system_record){
                tc_slice_str(kind), tc_arena_dup(arena, tc_slice_str(r->name)), r->version,
                tc_arena_dup(arena, tc_buf_slice(&r->data))};
    return world.catalog_down ? TC_EUNAVAILABLE : yield();
}

static tc_err write_record(void *user, const struct system_record *record, uint64_t expected) {
    const char *kind = (const char *)record->kind.data;
    (void)user;
    TC_TRY(yield());
    const struct record *r = record_find(kind, record->name);
    if ((r ? r->version : 0) != expected)
        return TC_ESTALE;
    record_put(kind, record->name, record->data);
    return yield();
}

static tc_err delete_record(void *user, const char *kind, struct tc_slice name, uint64_t version) {
    struct record *r = record_find(kind, name);
    (void)user;
    if (r == NULL || r->version != version)
        return TC_ESTALE;
    record_delete(r);
    return yield();
}

/* ---- logs */

static void encode_entries(const struct group *g, uint64_t first, uint64_t last,
                           struct tc_buf *out) {
    for (uint64_t i = first; i <= last; i++)
        archive_entry_encode(&group_entry(g, i)->e, out);
}

static tc_err read_log(void *user, const Tercet__Pb__Member *member,
                       const Tercet__Pb__ReadLogRequest *request, struct tc_buf *ret_reply) {
    Tercet__Pb__ReadLogReply reply = TERCET__PB__READ_LOG_REPLY__INIT;
    const struct group *g = &world.groups[request->group_id - 1];
    const uint64_t first = request->first;
    struct tc_buf entries = {0}, row = {0};
    (void)user;
    const uint32_t replica = member->replica_id / WORLD_REPLICA_ID_STEP;
    world.reads[replica]++;
    if (g->down)
        return TC_EUNAVAILABLE;
    if (g->deleted)
        return TC_ENOTFOUND;
    if (request->leader_only && (replica != 3 || g->sealed))
        return TC_ENOTLEADER;
    reply.current = replica != 1 || g->isolated_at == 0;
    reply.last = reply.current ? g->last : g->isolated_at;
    reply.trimmed = min_u64(g->trimmed, reply.last);
    if (first != 0 && first <= reply.trimmed) {
        proto_append(ret_reply, &reply.base);
        return TC_ESTALE;
    }
    const struct log_entry *last = group_entry(g, reply.last);
    if (first != 0 && first <= reply.last) {
        encode_entries(g, first, min_u64(reply.last, first + 6), &entries);
        reply.chain_before = group_entry(g, first - 1)->e.chain;
    }
    if (last->row.count > 0)
        capture_row_encode(&last->row, &row);
    reply.entries = proto_bytes(tc_buf_slice(&entries));
    reply.capture_row = proto_bytes(tc_buf_slice(&row));
    reply.last_ballot = last->e.ballot;
    reply.last_chain = last->e.chain;
    reply.sealed = paxos_entry_seals(last->e.type);
    reply.archived = min_u64(g->archived, reply.last);
    reply.captures_settled = true;
    reply.partition = group_partition(g);
    proto_append(ret_reply, &reply.base);
    tc_buf_deinit(&entries);
    tc_buf_deinit(&row);
    return yield();
}

static tc_err reach_archive(void) {
    if (world.archive_down)
        return TC_EUNAVAILABLE;
    const tc_err err = yield();
    return world.has_outages ? err : TC_OK;
}

static tc_err add_segments(struct archive_manifest *m, const struct group *g, uint64_t after,
                           uint64_t end) {
    for (uint64_t at = after; at < end; at += SEGMENT_ENTRIES) {
        const struct log_entry *last = group_entry(g, min_u64(at + SEGMENT_ENTRIES, end));
        const struct archive_segment_ref ref = {.first = at + 1,
                                                .last = last->e.index,
                                                .chain_before = group_entry(g, at)->e.chain,
                                                .chain_after = last->e.chain,
                                                .last_ballot = last->e.ballot};
        TC_TRY(archive_manifest_add_segment(m, &ref));
    }
    return TC_OK;
}

static tc_err load_manifest(void *user, uint64_t group_id, struct archive_manifest *m,
                            bool *ret_doubtful) {
    const struct group *g = &world.groups[group_id - 1];
    (void)user;
    TC_TRY(reach_archive());
    const uint64_t base = g->starts_late ? g->cut_last : g->base.index;
    if (g->archived == g->base.index)
        return TC_ENOTFOUND;
    *ret_doubtful = world.bundle_damaged;
    *m = (struct archive_manifest){.base_index = base,
                                   .base_chain = group_entry(g, base)->e.chain,
                                   .parent_group_id = base > 0 && !g->starts_late};
    if (g->cut_last <= base)
        return add_segments(m, g, base, g->archived);
    TC_TRY(add_segments(m, g, base, g->cut_first - 1));
    m->cuts = malloc(sizeof *m->cuts);
    m->cuts[m->cut_count++] =
        (struct archive_cut){g->cut_first, g->cut_last, group_entry(g, g->cut_first - 1)->e.chain,
                             group_entry(g, g->cut_last)->e.chain};
    return add_segments(m, g, g->cut_last, g->archived);
}

static tc_err read_segment(void *user, uint64_t group_id, const struct archive_segment_ref *ref,
                           struct tc_buf *ret_entries) {
    (void)user;
    TC_TRY(reach_archive());
    world.reads[0]++;
    if (ref->first <= world.missing_index && world.missing_index <= ref->last)
        return TC_ENOTFOUND;
    encode_entries(&world.groups[group_id - 1], ref->first, ref->last, ret_entries);
    return TC_OK;
}

/* ---- daemons */

static uint64_t mono_ms(void *user) {
    (void)user;
    return world.now_ms;
}

static tc_err cluster_ms(void *user, uint64_t *ret_ms) {
    *ret_ms = mono_ms(user) + world.cluster_ahead_ms;
    return yield();
}

static void pause_ms(void *user, uint64_t ms) {
    (void)user;
    world.now_ms += ms;
}

static void wake(void *user) {
    (void)user;
}

static void report_cut(void *user, const char *stream, const char *shard_id) {
    (void)user;
    (void)stream;
    (void)shard_id;
    world.cut_count++;
}

static void report_gap(void *user, const char *table, const char *shard_id) {
    (void)user;
    (void)table;
    (void)shard_id;
    world_require(world.has_gaps, "a gap is reported although there is none");
}

static tc_err system_generation(void *user, uint64_t *ret_generation) {
    (void)user;
    *ret_generation = world.system_generation;
    return yield();
}

void daemon_restart(struct daemon *d) {
    const struct stream_options options = {.zone = "",
                                           .cache_bytes = d == world.daemons ? 1 << 20 : 4096,
                                           .check_interval_ms = 100,
                                           .retention_ms = 24 * HOUR_MS};
    stream_service_free(d->service);
    d->service = stream_service_new(&options);
}

static void report_damage(void *user, const char *table) {
    (void)user, (void)table;
}

struct stream_task task_begin(struct daemon *d) {
    static const struct stream_env env = {
        read_log, load_manifest, read_segment, cluster_ms, mono_ms,       mono_ms,
        pause_ms, wake,          report_cut,   report_gap, report_damage, system_generation};
    d->busy = true;
    return (struct stream_task){.service = d->service,
                                .env = &env,
                                .user = d,
                                .catalog = {read_records, write_record, delete_record, d}};
}

void task_end(struct stream_task *t) {
    ((struct daemon *)t->user)->busy = false;
    tc_arena_deinit(&t->arena);
}

tc_err daemon_check(struct daemon *d) {
    struct stream_task t = task_begin(d);
    uint64_t next_ms;
    world.now_ms += world.faults ? 0 : 2000;
    tc_err err = stream_discover(&t);
    if (err == TC_OK)
        err = stream_maintain(&t, &next_ms);
    task_end(&t);
    return err;
}
