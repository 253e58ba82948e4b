/* Converts between the messages of archive.proto and the intake's structs. */
#include "archiver/shell_offers_private.h"
#include "base/alloc.h"
#include "proto/bytes.h"
#include "rpc/message.h"

#include <inttypes.h>
#include <stdio.h>

static bool encode_entries(const Tercet__Pb__SegmentOffer *m, struct tc_buf *entries) {
    size_t bytes = 0;
    for (size_t i = 0; i < m->n_entries; i++)
        bytes += ARCHIVE_ENTRY_HEADER_BYTES + m->entries[i]->body.len;
    (void)tc_buf_reserve(entries, bytes);
    for (size_t i = 0; i < m->n_entries; i++) {
        const Tercet__Pb__LogEntry *e = m->entries[i];
        if (e->type == 0 || e->type > UINT16_MAX || e->flags > UINT16_MAX)
            return false;
        struct archive_entry entry = {
            .index = e->index,
            .ballot = e->ballot,
            .chain = e->chain,
            .body_crc = e->body_crc,
            .type = (uint16_t)e->type,
            .flags = (uint16_t)e->flags,
            .body = proto_slice(e->body),
        };
        archive_entry_encode(&entry, entries);
    }
    return true;
}

static enum objstore_encryption encryption_of(const Tercet__Pb__SegmentOffer *m) {
    if (!m->encrypted)
        return OBJSTORE_ENCRYPTION_OPTIONAL;
    return m->development_key ? OBJSTORE_ENCRYPTION_DEVELOPMENT : OBJSTORE_ENCRYPTION_REQUIRED;
}

tc_err offers__submit(struct offers *o, const Tercet__Pb__SegmentOffer *m,
                      struct intake_reply *ret) {
    struct tc_buf entries = {0};
    if (!encode_entries(m, &entries)) {
        tc_buf_deinit(&entries);
        return TC_EINVAL;
    }
    struct intake_offer offer = {
        .segment = {.group_id = m->group_id,
                    .table_id = m->table_id,
                    .table = tc_slice_str(m->table),
                    .start = proto_slice(m->start),
                    .end = proto_slice(m->end),
                    .first = m->first,
                    .last = m->last,
                    .chain_before = m->chain_before,
                    .chain_after = m->chain_after,
                    .first_ms = m->first_ms,
                    .last_ms = m->last_ms,
                    .entries = tc_buf_slice(&entries)},
        .node = tc_slice_str(m->node),
        .replica_id = m->replica_id,
        .cluster_id = m->cluster_id,
        .parent_group_id = m->parent_group_id,
        .base_index = m->base_index,
        .base_chain = m->base_chain,
        .parent_index = m->parent_index,
        .right_group_id = m->right_group_id,
        .right_index = m->right_index,
        .forced_index = m->forced_index,
        .forced_chain = m->forced_chain,
        .rejected_index = m->rejected_index,
        .rejected_chain = m->rejected_chain,
        .known_archived = m->known_archived,
        .format_level = m->format_level,
        .awaited = m->awaited,
        .allows_gap = m->allows_gap,
        .guards_election = m->guards_election,
        .encryption = encryption_of(m),
    };
    tc_err err = intake_handle_offer(o->intake, &offer, ret);
    tc_buf_deinit(&entries);
    return err;
}

void offers__respond(struct rpc_conn *conn, uint64_t id, const struct intake_reply *r) {
    Tercet__Pb__SegmentRange range = TERCET__PB__SEGMENT_RANGE__INIT;
    Tercet__Pb__SegmentRange *ranges[1] = {&range};
    Tercet__Pb__SegmentReply reply = TERCET__PB__SEGMENT_REPLY__INIT;
    range.first = r->verify_first;
    range.last = r->verify_last;
    reply.archived = r->archived;
    reply.archived_chain = r->archived_chain;
    reply.archived_ballot = r->archived_ballot;
    reply.accepts_gap = r->accepts_gap;
    reply.needs_snapshot = r->needs_snapshot;
    reply.restorable_from_ms = r->restorable_from_ms;
    reply.archived_ms = r->archived_ms;
    reply.verify = ranges;
    reply.n_verify = r->verify_first != 0;
    reply.problem = (char *)(uintptr_t)(r->problem[0] ? r->problem : r->rejection);
    char unproven[] = "the archive has no identity and may belong to another cluster";
    if (r->unproven && reply.problem[0] == 0)
        /* A replica does not treat a reply with a problem as evidence of a rollback. */
        reply.problem = unproven;
    rpc_conn_reply_message(conn, id, TERCET__PB__FRAME_KIND__FRAME_SEGMENT, TC_OK, &reply.base);
}

enum {
    PAGE_ENTRIES_MAX = INTAKE_READ_ENTRIES_MAX,
};

void offers__respond_page(struct rpc_conn *conn, uint64_t id, struct tc_slice entries) {
    Tercet__Pb__SegmentReply reply = TERCET__PB__SEGMENT_REPLY__INIT;
    Tercet__Pb__LogEntry *all = tc_calloc(PAGE_ENTRIES_MAX, sizeof *all);
    Tercet__Pb__LogEntry **pointers = tc_calloc(PAGE_ENTRIES_MAX, sizeof(Tercet__Pb__LogEntry *));
    struct archive_entry e;
    while (reply.n_entries < PAGE_ENTRIES_MAX && archive_entry_next(&entries, &e)) {
        Tercet__Pb__LogEntry *to = &all[reply.n_entries];
        tercet__pb__log_entry__init(to);
        to->index = e.index;
        to->ballot = e.ballot;
        to->chain = e.chain;
        to->type = e.type;
        to->flags = e.flags;
        to->body_crc = e.body_crc;
        to->body_len = (uint32_t)e.body.len;
        to->body = proto_bytes(e.body);
        pointers[reply.n_entries++] = to;
    }
    reply.entries = pointers;
    rpc_conn_reply_message(conn, id, TERCET__PB__FRAME_KIND__FRAME_SEGMENT, TC_OK, &reply.base);
    free((void *)pointers);
    free(all);
}

void offers__respond_no_entries(struct rpc_conn *conn, uint64_t id,
                                const Tercet__Pb__SegmentOffer *m, const char *why) {
    Tercet__Pb__SegmentReply reply = TERCET__PB__SEGMENT_REPLY__INIT;
    char text[96];
    (void)snprintf(text, sizeof text, "%s at %" PRIu64, why, m->read_first);
    reply.problem = text;
    rpc_conn_reply_message(conn, id, TERCET__PB__FRAME_KIND__FRAME_SEGMENT, TC_OK, &reply.base);
}
