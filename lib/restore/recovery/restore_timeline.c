#include "restore/recovery/restore_timeline.h"

#include "base/array.h"
#include "base/crc32c.h"
#include "base/minmax.h"
#include "core/paxos/paxos.h"
#include "engine/archive/segment.h"
#include "engine/reference/reference.h"
#include "engine/system/bulk.h"
#include "engine/system/system.h"
#include "iam/registry/registry.h"
#include "proto/bytes.h"
#include "proto/table.pb-c.h"
#include "restore/recovery/lost_ids.h"
#include "restore/recovery/refill.h"
#include "restore/recovery/restore_captures.h"

#include <inttypes.h>
#include <stdio.h>

#define ARENA_BYTES ((size_t)1 << 30)
/* Table records can be large, so an entry ends once its items reach this size. */
#define ENTRY_ITEM_BYTES ((size_t)512 << 10)

/* ---- creating the entries */

struct timeline_builder {
    struct reference *from;
    uint64_t group_id;
    uint64_t ballot;
    struct tc_buf entries;
    uint64_t first_ms; /* time of the first write; 0 if there is none */
    uint64_t last_ms;
};

static tc_err append_entry(struct timeline_builder *m, uint16_t type, struct tc_slice body) {
    struct paxos_mark at = reference_mark(m->from);
    struct paxos_entry e = {.index = at.index + 1,
                            .ballot = m->ballot,
                            .body_crc = tc_crc32c(0, body.data, body.len),
                            .body_len = (uint32_t)body.len,
                            .type = type};
    e.chain = paxos_chain(m->group_id, at.chain, &e);
    const struct archive_entry archived = {.index = e.index,
                                           .ballot = e.ballot,
                                           .chain = e.chain,
                                           .body_crc = e.body_crc,
                                           .type = e.type,
                                           .body = body};
    archive_entry_encode(&archived, &m->entries);
    return reference_apply(m->from, &e, body);
}

/* Return how many of the mutations go into the next entry. */
static size_t count_fitting(const struct entry_mutation *mutations, size_t left) {
    size_t count = 0, bytes = 0;
    while (count < left && count < ENTRY_MUTATIONS_MAX && bytes < ENTRY_ITEM_BYTES)
        bytes += mutations[count++].item.len;
    return count;
}

static tc_err append_writes(struct timeline_builder *m, const struct restore_timeline *l) {
    tc_err err = TC_OK;
    for (size_t at = 0, count = 0; at < l->mutation_count && err == TC_OK; at += count) {
        /* Hybrid time keeps rising, also after a scrub mark that is later than the restore point.
         */
        const uint64_t at_ns = l->at_ms * 1000000, next_ns = reference_times(m->from).newest_ns + 1;
        const struct entry_write w = {.hlc_ns = at_ns > next_ns ? at_ns : next_ns};
        m->last_ms = w.hlc_ns / 1000000;
        m->first_ms = at == 0 ? m->last_ms : m->first_ms;
        count = count_fitting(l->mutations + at, l->mutation_count - at);
        struct tc_buf body = {0};
        entry_write_encode(&w, l->mutations + at, count, &body);
        err = append_entry(m, PAXOS_WRITE, tc_buf_slice(&body));
        tc_buf_deinit(&body);
    }
    return err;
}

/* Choose a ballot above every ballot that the group's replicas have promised. */
static tc_err new_ballot(const struct restore_timeline *line, uint64_t before,
                         uint64_t *ret_ballot) {
    uint64_t used = max_u64(paxos_ballot_generation(before), line->used_generation);
    uint64_t epochs = paxos_generation(line->partition->epoch);
    uint64_t generation = (used > epochs ? used : epochs) + 1;
    if (generation + 1 >= PAXOS_GENERATIONS_MAX) /* the restored replica needs one more */
        return TC_ELIMIT;
    *ret_ballot =
        paxos_ballot(generation << PAXOS_GENERATION_ROUND_BITS | 1, RESTORE_TIMELINE_REPLICA_ID);
    return TC_OK;
}

tc_err restore_timeline_create(const struct restore_timeline *l, struct reference *from,
                               struct tc_buf *ret_object) {
    const Tercet__Pb__Partition *p = l->partition;
    struct paxos_mark before = reference_mark(from);
    struct timeline_builder m = {.from = from, .group_id = p->group_id};
    TC_TRY(new_ballot(l, before.ballot, &m.ballot));
    tc_err err = append_entry(&m, PAXOS_LEAD, TC_SLICE_EMPTY);
    if (err == TC_OK)
        err = append_writes(&m, l);
    struct paxos_mark after = reference_mark(from);
    const struct archive_segment s = {.group_id = p->group_id,
                                      .table_id = p->table_id,
                                      .table = tc_slice_str(l->table),
                                      .start = proto_slice(p->start),
                                      .end = proto_slice(p->end),
                                      .first = before.index + 1,
                                      .last = after.index,
                                      .chain_before = before.chain,
                                      .chain_after = after.chain,
                                      .first_ms = m.first_ms,
                                      .last_ms = m.last_ms,
                                      .entries = tc_buf_slice(&m.entries)};
    if (err == TC_OK)
        err = archive_segment_encode(&s, /* compress= */ false, ret_object);
    tc_buf_deinit(&m.entries);
    return err;
}

tc_err restore_timeline_apply(struct tc_slice object, struct reference *from) {
    struct tc_buf scratch = {0};
    struct archive_segment s;
    struct archive_entry e;
    tc_err err = archive_segment_decode(object, &scratch, &s);
    while (err == TC_OK && archive_entry_next(&s.entries, &e)) {
        const struct paxos_entry entry = archive_entry_header(&e);
        err = reference_apply(from, &entry, e.body);
    }
    tc_buf_deinit(&scratch);
    return err;
}

/* ---- the system records */

static tc_err add_change(struct restore_records *r, enum entry_op op, struct tc_slice key,
                         struct tc_slice item) {
    TC_RESIZE(r->mutations, r->count + 1);
    struct entry_mutation m = {.op = op, .key = tc_arena_dup(&r->arena, key)};
    if (item.len > 0)
        m.item = tc_arena_dup(&r->arena, item);
    r->mutations[r->count++] = m;
    return m.key.data && (item.len == 0 || m.item.data) ? TC_OK : TC_ENOMEM;
}

static bool is_work_in_progress(const struct system_record *s) {
    return tc_slice_eq(s->kind, TC_SLICE_LIT(SYSTEM_KIND_RESHAPE)) ||
           tc_slice_eq(s->kind, TC_SLICE_LIT(SYSTEM_KIND_MOVE)) ||
           tc_slice_eq(s->kind, TC_SLICE_LIT(SYSTEM_KIND_REPLICATOR)) ||
           tc_slice_eq(s->kind, TC_SLICE_LIT(SYSTEM_KIND_LINK));
}

static tc_err put_record(struct restore_records *r, const char *kind, const char *name,
                         uint64_t version, struct tc_slice data) {
    struct tc_buf key = {0}, item = {0};
    const struct system_record record = {
        .kind = tc_slice_str(kind), .name = tc_slice_str(name), .version = version, .data = data};
    system_key(&key, kind, record.name);
    system_item(&item, &record);
    tc_err err = add_change(r, ENTRY_PUT, tc_buf_slice(&key), tc_buf_slice(&item));
    tc_buf_deinit(&key);
    tc_buf_deinit(&item);
    return err;
}

static tc_err replace_record(struct restore_records *r, const char *kind,
                             const struct system_record *s, const ProtobufCMessage *message) {
    struct tc_buf data = {0};
    char name[SYSTEM_NAME_BYTES_MAX + 1];
    (void)snprintf(name, sizeof name, "%.*s", TC_SLICE_ARGS(s->name));
    proto_append(&data, message);
    const tc_err err = put_record(r, kind, name, s->version + 1, tc_buf_slice(&data));
    tc_buf_deinit(&data);
    return err;
}

static bool is_reset(struct restore_reset reset, uint64_t table_id) {
    for (size_t at = 0; at < reset.table_ids.len; at += sizeof table_id)
        if (memcmp(reset.table_ids.data + at, &table_id, sizeof table_id) == 0)
            return true;
    return false;
}

static bool is_reset_partition(const struct system_record *s, struct restore_reset reset) {
    if (!tc_slice_eq(s->kind, TC_SLICE_LIT(SYSTEM_KIND_PARTITION)))
        return false;
    Tercet__Pb__Partition *p = tercet__pb__partition__unpack(NULL, s->data.len, s->data.data);
    bool found = p && is_reset(reset, p->table_id);
    tercet__pb__partition__free_unpacked(p, NULL);
    return found;
}

/* The table becomes CREATING instead of being deleted, because memds and routers that were left
 * running would never learn of the deletion. The dropped id removes partitions that were restored.
 */
static tc_err reset_table(struct restore_records *r, Tercet__Pb__TableDescriptor *d) {
    char id[24];
    (void)snprintf(id, sizeof id, "%020" PRIu64, d->table_id);
    d->status = TERCET__PB__TABLE_STATUS__TABLE_CREATING;
    d->table_id = 0;
    d->n_group_ids = 0;
    return put_record(r, SYSTEM_KIND_DROPPED, id, 1, TC_SLICE_EMPTY);
}

enum {
    LOST_VERSIONS = 1000, /* that a table may have had after the end of the archive */
};

/* Return true if autoadmin will assign ids, which differ from those that caches may still hold. */
static bool awaits_placement(const Tercet__Pb__TableDescriptor *d) {
    for (size_t i = 0; i < d->n_indexes; i++)
        if (d->indexes[i]->global && d->indexes[i]->table_id == 0)
            return true;
    return d->status == TERCET__PB__TABLE_STATUS__TABLE_CREATING;
}

/* `d` is a shallow copy of the table in record `s`. */
static tc_err rewrite_table(struct restore_records *r, const struct system_record *s,
                            Tercet__Pb__TableDescriptor d, struct restore_reset reset) {
    struct tc_buf data = {0};
    if (refill_applies_to(&d))
        TC_TRY(refill_mark(&d, reset.random, reset.used_capture_id, &r->arena));
    else
        TC_TRY(restore_captures_replace(&d, reset.used_capture_id, &r->arena));
    if (is_reset(reset, d.table_id))
        TC_TRY(reset_table(r, &d));
    d.version = max_u64(reset.version, s->version + LOST_VERSIONS);
    proto_append(&data, &d.base);
    tc_err err = put_record(r, SYSTEM_KIND_TABLE, d.name, d.version, tc_buf_slice(&data));
    tc_buf_deinit(&data);
    return err;
}

static tc_err update_table(struct restore_records *r, const struct system_record *s,
                           struct restore_reset reset) {
    Tercet__Pb__TableDescriptor *d =
        tercet__pb__table_descriptor__unpack(NULL, s->data.len, s->data.data);
    bool changes = d && tc_slice_eq(tc_slice_str(d->name), s->name) &&
                   (is_reset(reset, d->table_id) || awaits_placement(d) ||
                    restore_captures_any_open(d) || refill_applies_to(d));
    tc_err err = changes ? rewrite_table(r, s, *d, reset) : TC_OK;
    tercet__pb__table_descriptor__free_unpacked(d, NULL);
    return err;
}

/* Undoing a bulk operation may be the purpose of the restore, so it must not resume. */
static tc_err fail_bulk_operation(struct restore_records *r, const struct system_record *s) {
    char code[] = "ClusterRestored";
    char text[] = "The cluster was restored to a time during the operation; start a new operation "
                  "to write the remaining items";
    Tercet__Pb__BulkRecord *stored = bulk_unpack(s->data);
    tc_err err = TC_OK;
    if (stored && !bulk_has_ended(stored)) {
        Tercet__Pb__BulkRecord failed = *stored;
        failed.state = TERCET__PB__BULK_STATE__BULK_FAILED;
        failed.failure_code = code;
        failed.failure_text = text;
        failed.n_objects = 0;
        err = replace_record(r, SYSTEM_KIND_BULK, s, &failed.base);
    }
    bulk_free(stored);
    return err;
}

static tc_err finish_backup(struct restore_records *r, const struct system_record *s,
                            struct restore_reset reset) {
    Tercet__Pb__BackupRecord *b =
        tercet__pb__backup_record__unpack(NULL, s->data.len, s->data.data);
    bool is_complete = false;
    tc_err err = TC_OK;
    if (b && b->table && b->state == TERCET__PB__BACKUP_STATE__BACKUP_CREATING && b->damage[0] == 0)
        err = reset.check_backup(reset.user, b, &is_complete);
    if (err == TC_OK && is_complete) {
        b->state = TERCET__PB__BACKUP_STATE__BACKUP_AVAILABLE;
        err = replace_record(r, SYSTEM_KIND_BACKUP, s, &b->base);
    }
    tercet__pb__backup_record__free_unpacked(b, NULL);
    return err;
}

tc_err restore_records_make(struct reference *system, uint64_t first_free,
                            struct restore_reset reset, struct restore_records *ret) {
    struct tc_buf key = {0};
    struct tc_slice item;
    struct system_record s;
    tc_err err = TC_OK;
    *ret = (struct restore_records){0};
    tc_arena_init(&ret->arena, ARENA_BYTES);
    while (err == TC_OK && (err = reference_next(system, &key, &item)) == TC_OK) {
        if (system_decode(item, &s) != TC_OK)
            continue;
        if (is_work_in_progress(&s) || is_reset_partition(&s, reset))
            err = add_change(ret, ENTRY_DELETE, tc_buf_slice(&key), TC_SLICE_EMPTY);
        if (tc_slice_eq(s.kind, TC_SLICE_LIT(SYSTEM_KIND_TABLE)))
            err = update_table(ret, &s, reset);
        if (tc_slice_eq(s.kind, TC_SLICE_LIT(SYSTEM_KIND_BULK)))
            err = fail_bulk_operation(ret, &s);
        if (tc_slice_eq(s.kind, TC_SLICE_LIT(SYSTEM_KIND_BACKUP)) && reset.check_backup)
            err = finish_backup(ret, &s, reset);
        if (tc_slice_eq(s.kind, TC_SLICE_LIT(SYSTEM_KIND_COUNTER)) && s.version > first_free)
            first_free = s.version; /* the counter never decreases */
    }
    tc_buf_deinit(&key);
    if (err != TC_EEND)
        return err;
    if (reset.identity_head)
        TC_TRY(put_record(ret, SYSTEM_KIND_IDENTITY, REGISTRY_HEAD_NAME,
                          reset.identity_head->version, reset.identity_head->data));
    return put_record(ret, SYSTEM_KIND_COUNTER, "id", lost_ids_skip(first_free, reset.now_s),
                      TC_SLICE_EMPTY);
}

void restore_records_free(struct restore_records *r) {
    tc_arena_deinit(&r->arena);
    free(r->mutations);
    *r = (struct restore_records){0};
}
