#include "engine/store/runtime/pack.h"

#include "base/assert.h"
#include "base/crc32c.h"
#include "engine/store/runtime/wire.h"

static_assert(__BYTE_ORDER__ == __ORDER_LITTLE_ENDIAN__,
              "messages are sent in their in-memory layout");
static_assert(sizeof(struct store_pack_head) == 120, "no padding");
static_assert(sizeof(struct store_pack_entry) == 40, "no padding");

enum {
    CRC_BYTES = sizeof(uint32_t), /* the checksum at the start of a header does not cover itself */
    TAG_FROM_STORE = 5 << 3 | 2,  /* fields of PaxosMessage, all of them bytes */
    TAG_TO_STORE = 6 << 3 | 2,
    TAG_PACKED = 23 << 3 | 2,
};

/* ---- encoding */

static void put_uuid(struct tc_buf *out, uint64_t tag, const uint8_t *uuid) {
    tc_buf_append_varint(out, tag);
    tc_buf_append_varint(out, WIRE_UUID_BYTES);
    tc_buf_append(out, uuid, WIRE_UUID_BYTES);
}

void store__pack_begin(struct tc_buf *out, const uint8_t *from_store, const uint8_t *to_store) {
    put_uuid(out, TAG_FROM_STORE, from_store);
    put_uuid(out, TAG_TO_STORE, to_store);
}

uint32_t store__pack_ends(const uint8_t *from_store, const uint8_t *to_store) {
    return tc_crc32c(tc_crc32c(0, from_store, WIRE_UUID_BYTES), to_store, WIRE_UUID_BYTES);
}

static size_t bodies_bytes(const struct paxos_msg *m) {
    size_t bytes = 0;
    for (size_t i = 0; i < m->entry_count; i++)
        bytes += m->entries[i].body ? m->entries[i].body->len : 0;
    return bytes;
}

static uint8_t *put_head(uint8_t *to, uint64_t group_id, const struct paxos_msg *m) {
    struct store_pack_head h = {.type = (uint16_t)m->type,
                                .entry_count = (uint16_t)m->entry_count,
                                .from = m->from,
                                .to = m->to,
                                .flags = m->flags,
                                .group_id = group_id,
                                .ballot = m->ballot,
                                .seen_ballot = m->seen_ballot,
                                .mark = m->mark,
                                .last = m->last,
                                .commit = m->commit,
                                .archived = m->archived,
                                .echo_ns = m->echo_ns};
    memcpy(to, &h, sizeof h);
    return to + sizeof h;
}

static uint8_t *put_entry(uint8_t *to, const struct paxos_entry *e) {
    TC_ASSERT(e->body || e->body_len == 0 || (e->flags & PAXOS_FAULTY));
    struct store_pack_entry h = {.index = e->index,
                                 .ballot = e->ballot,
                                 .chain = e->chain,
                                 .body_crc = e->body_crc,
                                 .body_len = e->body_len,
                                 .type = e->type,
                                 .flags = e->flags};
    memcpy(to, &h, sizeof h);
    return to + sizeof h;
}

void store__pack_append(struct tc_buf *out, uint32_t ends, uint64_t group_id,
                        const struct paxos_msg *msg) {
    TC_ASSERT(msg->config == NULL && msg->entry_count <= PAXOS_MSG_ENTRIES_MAX);
    size_t heads =
        sizeof(struct store_pack_head) + msg->entry_count * sizeof(struct store_pack_entry);
    size_t bytes = heads + bodies_bytes(msg);
    tc_buf_append_varint(out, TAG_PACKED);
    tc_buf_append_varint(out, bytes);
    uint8_t *from = tc_buf_extend(out, bytes), *to = put_head(from, group_id, msg);
    for (size_t i = 0; i < msg->entry_count; i++)
        to = put_entry(to, &msg->entries[i]);
    uint32_t crc = tc_crc32c(ends, from + CRC_BYTES, heads - CRC_BYTES);
    memcpy(from, &crc, sizeof crc);
    for (size_t i = 0; i < msg->entry_count; i++) {
        struct tc_slice body = tc_blob_slice(msg->entries[i].body);
        if (body.len > 0)
            memcpy(to, body.data, body.len);
        to += body.len;
    }
}

/* ---- decoding */

tc_err store__pack_open(struct tc_slice bytes, uint32_t ends, struct store_packed *ret_packed) {
    struct store_packed p;
    if (bytes.len < sizeof p.head)
        return TC_ECORRUPT;
    memcpy(&p.head, bytes.data, sizeof p.head);
    size_t heads = sizeof p.head + p.head.entry_count * sizeof(struct store_pack_entry);
    if (p.head.type < 1 || p.head.type > PAXOS_MSG_TYPE_MAX ||
        p.head.entry_count > PAXOS_MSG_ENTRIES_MAX || bytes.len < heads ||
        tc_crc32c(ends, bytes.data + CRC_BYTES, heads - CRC_BYTES) != p.head.crc)
        return TC_ECORRUPT;
    p.entries = tc_slice(bytes.data + sizeof p.head, heads - sizeof p.head);
    p.bodies = tc_slice(bytes.data + heads, bytes.len - heads);
    *ret_packed = p;
    return TC_OK;
}

static struct paxos_entry entry_at(const struct store_packed *p, size_t i) {
    struct store_pack_entry h;
    memcpy(&h, p->entries.data + i * sizeof h, sizeof h);
    return (struct paxos_entry){.index = h.index,
                                .ballot = h.ballot,
                                .chain = h.chain,
                                .body_crc = h.body_crc,
                                .body_len = h.body_len,
                                .type = h.type,
                                .flags = h.flags};
}

/* Take the entry's body from the front of the remaining bytes. */
static tc_err take_body(struct paxos_entry *e, struct tc_slice *rest) {
    size_t len = e->flags & PAXOS_FAULTY ? 0 : e->body_len;
    if (e->type == 0 || e->type > PAXOS_ENTRY_TYPE_MAX || e->body_len > PAXOS_BODY_BYTES_MAX ||
        len > rest->len)
        return TC_ECORRUPT;
    if (!(e->flags & PAXOS_FAULTY) && tc_crc32c(0, rest->data, len) != e->body_crc)
        return TC_ECORRUPT;
    if (len > 0)
        e->body = tc_blob_dup(tc_slice(rest->data, len));
    *rest = tc_slice(rest->data + len, rest->len - len);
    return TC_OK;
}

tc_err store__pack_take(const struct store_packed *p, struct store_wire_in *in) {
    const struct store_pack_head *h = &p->head;
    struct tc_slice rest = p->bodies;
    in->msg = (struct paxos_msg){.type = (enum paxos_msg_type)h->type,
                                 .from = h->from,
                                 .to = h->to,
                                 .flags = h->flags,
                                 .ballot = h->ballot,
                                 .seen_ballot = h->seen_ballot,
                                 .mark = h->mark,
                                 .last = h->last,
                                 .commit = h->commit,
                                 .archived = h->archived,
                                 .echo_ns = h->echo_ns,
                                 .entries = in->entries};
    for (size_t i = 0; i < h->entry_count; i++) {
        in->entries[i] = entry_at(p, i);
        if (take_body(&in->entries[i], &rest) != TC_OK) {
            store__wire_in_deinit(in);
            return TC_ECORRUPT;
        }
        in->msg.entry_count++;
    }
    if (rest.len == 0)
        return TC_OK;
    store__wire_in_deinit(in);
    return TC_ECORRUPT;
}
