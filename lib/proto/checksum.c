#include "proto/checksum.h"

#include "base/assert.h"
#include "base/checksum.h"
#include "proto/region.pb-c.h"
#include "proto/storage.pb-c.h"
#include "proto/stream.pb-c.h"

enum {
    FIELD_BYTES = 10, /* a tag of two bytes, and the value */
};

enum purpose {
    SETTING,
    READDRESSING, /* the content is not read */
    VERIFYING,
};

struct sums {
    enum purpose purpose;
    uint64_t content;
    uint64_t address;
    bool has_damaged_part;
};

static inline void add_number(struct sums *s, uint64_t value) {
    s->content = tc_checksum_add(s->content, value);
}

static inline void add_bytes(struct sums *s, ProtobufCBinaryData bytes) {
    if (s->purpose != READDRESSING)
        add_number(s, bytes.len > 0 ? tc_checksum(proto_slice(bytes)) : 0);
}

static inline void add_text(struct sums *s, const char *text) {
    add_bytes(s, proto_bytes(tc_slice_str(text ? text : "")));
}

static inline void add_address(struct sums *s, uint64_t value) {
    s->address = tc_checksum_add(s->address, value);
}

static void checksum_nested(struct sums *s, const ProtobufCMessage *message);

/* ---- the fields that are covered
 *
 * Daemons of different releases must compute the same values, so these functions must never change.
 * Covering another field requires a second checksum field, unless that field is absent below some
 * format level and then adds nothing. */

static void checksum_part(struct sums *s, const Tercet__Pb__TxnPart *m) {
    add_number(s, m->table_id);
    add_bytes(s, m->key);
    add_number(s, m->lock);
}

static void checksum_position(struct sums *s, const Tercet__Pb__GroupPosition *m) {
    if (m == NULL)
        return;
    add_number(s, m->group_id);
    add_number(s, m->generation);
    add_number(s, m->index);
    add_number(s, m->time_ns);
}

static void checksum_search(struct sums *s, const Tercet__Pb__VectorSearch *m) {
    if (m == NULL)
        return;
    add_bytes(s, m->vector);
    add_number(s, m->wants_vectors != 0);
    for (size_t i = 0; i < m->n_filter; i++) {
        add_number(s, m->filter[i]->op);
        add_number(s, m->filter[i]->attribute);
        for (size_t k = 0; k < m->filter[i]->n_values; k++)
            add_bytes(s, m->filter[i]->values[k]);
    }
}

static void checksum_hit(struct sums *s, const Tercet__Pb__SearchHit *m) {
    uint64_t bits = 0;
    if (m->distance != 0) /* a negative zero is not packed, and arrives as a positive one */
        memcpy(&bits, &m->distance, sizeof bits);
    add_bytes(s, m->key);
    add_number(s, bits);
    add_bytes(s, m->item);
    add_bytes(s, m->vector);
}

static void checksum_item_request(struct sums *s, const void *message) {
    const Tercet__Pb__ItemRequest *m = message;
    add_number(s, m->op);
    add_bytes(s, m->key);
    add_bytes(s, m->item);
    add_bytes(s, m->condition);
    add_bytes(s, m->update);
    add_bytes(s, m->projection);
    add_number(s, m->want);
    add_number(s, m->consistent != 0);
    add_address(s, m->group_id);
    add_address(s, m->epoch);
    add_address(s, tc_checksum(proto_slice(m->request_id)));
}

static void checksum_item_reply(struct sums *s, const void *message) {
    const Tercet__Pb__ItemReply *m = message;
    add_bytes(s, m->old_item);
    add_bytes(s, m->new_item);
    add_number(s, m->found != 0);
}

static void checksum_range_request(struct sums *s, const void *message) {
    const Tercet__Pb__RangeRequest *m = message;
    add_bytes(s, m->start);
    add_bytes(s, m->end);
    add_bytes(s, m->after);
    add_number(s, m->reverse != 0);
    add_number(s, m->consistent != 0);
    add_number(s, m->count_only != 0);
    add_number(s, m->limit);
    add_bytes(s, m->filter);
    add_bytes(s, m->projection);
    add_number(s, m->auxiliary != 0);
    add_number(s, m->fetch != 0);
    add_number(s, m->index_id);
    checksum_search(s, m->search);
    add_address(s, m->group_id);
    add_address(s, m->epoch);
}

static void checksum_range_reply(struct sums *s, const void *message) {
    const Tercet__Pb__RangeReply *m = message;
    add_bytes(s, m->items);
    add_number(s, m->count);
    add_number(s, m->scanned);
    add_number(s, m->more != 0);
    add_bytes(s, m->last_key);
    add_bytes(s, m->last_item);
    add_number(s, m->at_end != 0);
    add_bytes(s, m->position);
    add_bytes(s, m->previous_key);
    for (size_t i = 0; i < m->n_hits; i++)
        checksum_hit(s, m->hits[i]);
}

static void checksum_index_request(struct sums *s, const void *message) {
    const Tercet__Pb__IndexRequest *m = message;
    add_number(s, m->n_rows);
    for (size_t i = 0; i < m->n_rows; i++)
        checksum_nested(s, &m->rows[i]->base);
    add_address(s, m->group_id);
    add_address(s, m->epoch);
}

static void checksum_index_row(struct sums *s, const void *message) {
    const Tercet__Pb__IndexRow *m = message;
    add_bytes(s, m->key);
    add_bytes(s, m->item);
    add_number(s, m->version);
}

static void checksum_txn_request(struct sums *s, const void *message) {
    const Tercet__Pb__TxnRequest *m = message;
    add_number(s, m->step);
    add_bytes(s, m->txid);
    add_bytes(s, m->token);
    add_number(s, m->home_table_id);
    add_bytes(s, m->home_key);
    add_number(s, m->commit != 0);
    add_bytes(s, m->hash);
    add_number(s, m->n_actions);
    for (size_t i = 0; i < m->n_actions; i++)
        checksum_nested(s, &m->actions[i]->base);
    add_number(s, m->n_parts);
    for (size_t i = 0; i < m->n_parts; i++)
        checksum_part(s, m->parts[i]);
    add_address(s, m->group_id);
    add_address(s, m->epoch);
}

static void checksum_txn_reply(struct sums *s, const void *message) {
    const Tercet__Pb__TxnReply *m = message;
    add_number(s, m->outcome);
    add_number(s, m->n_items);
    for (size_t i = 0; i < m->n_items; i++)
        checksum_nested(s, &m->items[i]->base);
    add_number(s, m->n_parts);
    for (size_t i = 0; i < m->n_parts; i++)
        checksum_part(s, m->parts[i]);
    add_number(s, m->n_reasons);
    for (size_t i = 0; i < m->n_reasons; i++) {
        add_number(s, (uint64_t)m->reasons[i]->err);
        add_bytes(s, m->reasons[i]->item);
    }
}

static void checksum_fill_request(struct sums *s, const void *message) {
    const Tercet__Pb__FillRequest *m = message;
    add_number(s, m->n_keys);
    for (size_t i = 0; i < m->n_keys; i++)
        add_bytes(s, m->keys[i]);
    add_number(s, m->n_items);
    for (size_t i = 0; i < m->n_items; i++)
        add_bytes(s, m->items[i]);
    add_address(s, m->group_id);
    add_address(s, m->ticket);
}

static void checksum_group_request(struct sums *s, const void *message) {
    const Tercet__Pb__GroupRequest *m = message;
    add_bytes(s, m->key);
    add_bytes(s, m->end);
    add_number(s, m->epoch);
    add_number(s, m->rewrite != 0);
    add_address(s, m->group_id);
    add_address(s, m->partition_epoch);
    for (size_t i = 0; m->apply && i < m->apply->n_rows; i++)
        checksum_nested(s, &m->apply->rows[i]->base);
    add_number(s, m->scan ? m->scan->after_ns : 0);
    checksum_position(s, m->tail ? m->tail->after : NULL);
}

static void checksum_group_reply(struct sums *s, const void *message) {
    const Tercet__Pb__GroupReply *m = message;
    add_number(s, m->n_rows);
    for (size_t i = 0; i < m->n_rows; i++)
        checksum_nested(s, &m->rows[i]->base);
    add_number(s, m->n_deferred);
    for (size_t i = 0; i < m->n_deferred; i++)
        add_number(s, m->deferred[i]);
    add_bytes(s, m->next);
    add_bytes(s, m->group_end);
    checksum_position(s, m->position);
}

static void checksum_global_row(struct sums *s, const void *message) {
    const Tercet__Pb__GlobalRow *m = message;
    add_bytes(s, m->key);
    add_bytes(s, m->item);
    add_number(s, m->time_ns);
    add_number(s, m->member);
}

static void checksum_region_request(struct sums *s, const void *message) {
    const Tercet__Pb__RegionRequest *m = message;
    add_text(s, m->table);
    add_number(s, m->id);
    if (m->rows == NULL)
        return;
    add_number(s, m->rows->from);
    add_number(s, m->rows->epoch);
    for (size_t i = 0; i < m->rows->n_rows; i++)
        checksum_nested(s, &m->rows->rows[i]->base);
}

static void checksum_region_reply(struct sums *s, const void *message) {
    const Tercet__Pb__RegionReply *m = message;
    add_number(s, m->fault);
    add_number(s, m->n_deferred);
    for (size_t i = 0; i < m->n_deferred; i++)
        add_number(s, m->deferred[i]);
}

static void checksum_get_records_reply(struct sums *s, const void *message) {
    const Tercet__Pb__GetRecordsReply *m = message;
    add_number(s, m->fault);
    add_number(s, m->n_records);
    for (size_t i = 0; i < m->n_records; i++)
        checksum_nested(s, &m->records[i]->base);
    add_text(s, m->next_token);
}

static void checksum_change_record(struct sums *s, const void *message) {
    const Tercet__Pb__ChangeRecord *m = message;
    add_text(s, m->sequence);
    add_text(s, m->event_id);
    add_number(s, m->kind);
    add_number(s, m->cause);
    add_number(s, m->time_us);
    add_bytes(s, m->keys);
    add_bytes(s, m->new_image);
    add_bytes(s, m->old_image);
}

#define KIND(Type, name, number)                                                                   \
    {&tercet__pb__##name##__descriptor, checksum_##name, offsetof(Tercet__Pb__##Type, checksum),   \
     number}

/* The field numbers differ, because an ItemReply also serves as the rejection of other requests. */
static const struct kind {
    const ProtobufCMessageDescriptor *type;
    void (*add_fields)(struct sums *s, const void *message);
    size_t offset;
    unsigned number;
} kinds[] = {
    KIND(ItemRequest, item_request, 100),
    KIND(ItemReply, item_reply, 101),
    KIND(RangeRequest, range_request, 102),
    KIND(RangeReply, range_reply, 103),
    KIND(IndexRequest, index_request, 104),
    KIND(IndexRow, index_row, 105),
    KIND(TxnRequest, txn_request, 106),
    KIND(TxnReply, txn_reply, 107),
    KIND(FillRequest, fill_request, 108),
    KIND(GroupRequest, group_request, 109),
    KIND(GroupReply, group_reply, 110),
    KIND(GlobalRow, global_row, 111),
    KIND(RegionRequest, region_request, 112),
    KIND(RegionReply, region_reply, 113),
    KIND(GetRecordsReply, get_records_reply, 114),
    KIND(ChangeRecord, change_record, 115),
};

/* ---- computing */

static inline const struct kind *find_kind(const ProtobufCMessageDescriptor *type) {
    for (size_t i = 0; i < sizeof kinds / sizeof *kinds; i++)
        if (kinds[i].type == type)
            return &kinds[i];
    return NULL;
}

static inline uint64_t get_field(const struct kind *k, const ProtobufCMessage *message) {
    uint64_t value;
    memcpy(&value, (const char *)message + k->offset, sizeof value);
    return value;
}

static inline void set_field(const struct kind *k, ProtobufCMessage *message, uint64_t value) {
    memcpy((char *)message + k->offset, &value, sizeof value);
}

static inline uint64_t join_halves(uint64_t address, uint64_t content) {
    return address << 32 | (uint32_t)content;
}

static inline struct sums compute(const struct kind *k, const ProtobufCMessage *message,
                                  enum purpose purpose) {
    struct sums s = {.purpose = purpose, .address = k->number};
    k->add_fields(&s, message);
    return s;
}

static uint64_t checksum_of(const struct kind *k, const ProtobufCMessage *message) {
    if (get_field(k, message) != 0)
        return get_field(k, message);
    const struct sums s = compute(k, message, SETTING);
    return join_halves(s.address, s.content);
}

/* A part is also verified by itself, because an older daemon may have forwarded it. */
static void checksum_nested(struct sums *s, const ProtobufCMessage *message) {
    const struct kind *k = find_kind(message->descriptor);
    TC_ASSERT(k != NULL);
    if (s->purpose == SETTING) {
        add_number(s, (uint32_t)checksum_of(k, message));
    } else if (s->purpose == VERIFYING) {
        const uint32_t content = (uint32_t)compute(k, message, VERIFYING).content;
        const uint64_t expected = get_field(k, message);
        s->has_damaged_part |= expected != 0 && (uint32_t)expected != content;
        add_number(s, content);
    }
}

bool proto_checksum_covers(const ProtobufCMessageDescriptor *type) {
    return find_kind(type) != NULL;
}

void proto_checksum_set(ProtobufCMessage *message) {
    const struct kind *k = find_kind(message->descriptor);
    if (k != NULL)
        set_field(k, message, checksum_of(k, message));
}

void proto_checksum_readdress(ProtobufCMessage *message) {
    const struct kind *k = find_kind(message->descriptor);
    if (k != NULL && get_field(k, message) != 0)
        set_field(k, message,
                  join_halves(compute(k, message, READDRESSING).address, get_field(k, message)));
}

void proto_checksum_clear(ProtobufCMessage *message) {
    const struct kind *k = find_kind(message->descriptor);
    if (k != NULL)
        set_field(k, message, 0);
}

bool proto_checksum_verify(const ProtobufCMessage *message) {
    if (message == NULL) {
        tc_checksum_report("malformed message");
        return false;
    }
    const struct kind *k = find_kind(message->descriptor);
    if (k == NULL)
        return true;
    const struct sums s = compute(k, message, VERIFYING);
    const uint64_t expected = get_field(k, message);
    if (!s.has_damaged_part && (expected == 0 || expected == join_halves(s.address, s.content)))
        return true;
    tc_checksum_report(k->type->short_name);
    return false;
}

/* ---- packing
 *
 * The field is written both first and last. A damaged tag or length can make a decoder skip one of
 * them, and the message would then pass for that of an older sender. */

static inline void write_field(uint8_t to[FIELD_BYTES], const struct kind *k, uint64_t checksum) {
    const unsigned tag = k->number << 3 | PROTOBUF_C_WIRE_TYPE_64BIT;
    to[0] = (uint8_t)(tag | 0x80);
    to[1] = (uint8_t)(tag >> 7);
    for (unsigned i = 0; i < sizeof checksum; i++)
        to[2 + i] = (uint8_t)(checksum >> 8 * i);
}

void proto_checksum_append(struct tc_buf *out, const ProtobufCMessage *message) {
    const struct kind *k = find_kind(message->descriptor);
    if (k == NULL) {
        proto_append(out, message);
        return;
    }
    const size_t len = protobuf_c_message_get_packed_size(message);
    const size_t trailer_len = get_field(k, message) == 0 ? FIELD_BYTES : 0;
    uint8_t *to = tc_buf_extend(out, FIELD_BYTES + len + trailer_len);
    write_field(to, k, checksum_of(k, message));
    const size_t packed = protobuf_c_message_pack(message, to + FIELD_BYTES);
    TC_ASSERT(packed == len);
    memcpy(to + FIELD_BYTES + len, to, trailer_len);
}

void proto_checksum_set_packed(struct tc_buf *packed, const ProtobufCMessageDescriptor *type) {
    ProtobufCMessage *message = proto_unpack(type, NULL, packed->len, packed->data);
    if (message == NULL)
        return; /* the receiver cannot decode it either, and reports that */
    tc_buf_clear(packed);
    proto_checksum_append(packed, message);
    protobuf_c_message_free_unpacked(message, NULL);
}

void *proto_checksum_unpack(const ProtobufCMessageDescriptor *type, struct tc_slice packed) {
    ProtobufCMessage *message = proto_unpack(type, NULL, packed.len, packed.data);
    if (proto_checksum_verify(message))
        return message;
    protobuf_c_message_free_unpacked(message, NULL);
    return NULL;
}
