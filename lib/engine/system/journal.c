#include "engine/system/journal.h"

#include "base/alloc.h"
#include "base/assert.h"
#include "proto/bytes.h"

enum {
    CHANGES_TAG = 5 << 3 | 2, /* SystemChangesReply.changes, length delimited */
};

struct write {
    struct tc_list link;
    struct system_position at;
    uint64_t added_ms;
    size_t len;
    uint8_t change[]; /* a packed SystemChange */
};

static struct write *write_of(struct tc_list *link) {
    return TC_CONTAINER(link, struct write, link);
}

void system_journal_init(struct system_journal *j, struct system_position base) {
    *j = (struct system_journal){.base = base};
    tc_list_init(&j->writes);
}

/* Drop all writes of the oldest log entry. */
static void drop_oldest(struct system_journal *j) {
    struct tc_list *link = j->writes.next;
    j->base = write_of(link)->at;
    while (link != &j->writes && write_of(link)->at.index == j->base.index) {
        struct write *w = write_of(link);
        link = link->next;
        tc_list_remove(&w->link);
        j->bytes -= sizeof *w + w->len;
        free(w);
    }
}

void system_journal_deinit(struct system_journal *j) {
    while (!tc_list_empty(&j->writes))
        drop_oldest(j);
}

void system_journal_add(struct system_journal *j, struct system_position at, struct tc_slice key,
                        struct tc_slice item, uint64_t now_ms) {
    Tercet__Pb__SystemChange change = TERCET__PB__SYSTEM_CHANGE__INIT;
    change.key = proto_bytes(key);
    change.item = proto_bytes(item);
    size_t len = protobuf_c_message_get_packed_size(&change.base);
    struct write *w = tc_malloc(sizeof *w + len);
    TC_ASSERT(at.index > j->base.index);
    *w = (struct write){.at = at, .added_ms = now_ms, .len = len};
    (void)protobuf_c_message_pack(&change.base, w->change);
    tc_list_push_back(&j->writes, &w->link);
    j->bytes += sizeof *w + len;
    while (write_of(j->writes.next)->at.index != at.index &&
           (j->bytes > SYSTEM_JOURNAL_BYTES_MAX ||
            write_of(j->writes.next)->added_ms + SYSTEM_JOURNAL_KEEP_MS < now_ms))
        drop_oldest(j);
}

/* Return the position of a write, or the base for the head of the list. */
static struct system_position position_of(const struct system_journal *j, struct tc_list *link) {
    return link == &j->writes ? j->base : write_of(link)->at;
}

void system_journal_read(const struct system_journal *j,
                         const Tercet__Pb__SystemChangesRequest *since, struct tc_buf *out) {
    Tercet__Pb__SystemChangesReply reply = TERCET__PB__SYSTEM_CHANGES_REPLY__INIT;
    struct tc_list *last = j->writes.prev; /* the last write that the reader has */
    while (last != &j->writes && write_of(last)->at.index > since->index)
        last = last->prev;
    struct system_position at = position_of(j, last);
    reply.lost = since->index == 0 || at.index != since->index || at.chain != since->chain;
    if (reply.lost)
        last = j->writes.prev;
    for (size_t bytes = 0; last->next != &j->writes; last = last->next) {
        const struct write *w = write_of(last->next);
        reply.more =
            bytes >= SYSTEM_JOURNAL_PAGE_BYTES && w->at.index != position_of(j, last).index;
        if (reply.more)
            break;
        tc_buf_append_varint(out, CHANGES_TAG);
        tc_buf_append_varint(out, w->len);
        tc_buf_append(out, w->change, w->len);
        bytes += w->len;
    }
    reply.index = position_of(j, last).index;
    reply.chain = position_of(j, last).chain;
    proto_append(out, &reply.base);
}
