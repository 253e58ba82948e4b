/* The places at which bits flip. The linker redirects the daemons' calls here. */
#include "sim/suite/flips/flips.h"

#include "base/checksum.h"
#include "engine/store/group/group.h"
#include "engine/store/request/decide.h"
#include "proto/region.pb-c.h"
#include "router/exec/exec_checksum.h"
#include "sim/suite/lifetime/world.h"
#include "streams/serve/batch.h"

#include <stdio.h>

#define WRAP(type, name, ...)                                                                      \
    type __real_##name(__VA_ARGS__);                                                               \
    type __wrap_##name(__VA_ARGS__);                                                               \
    type __wrap_##name(__VA_ARGS__)

static struct {
    struct tc_slice hop; /* empty: not armed, or already flipped */
    unsigned skip;
} armed;

void flip_arm(struct tc_slice hop, unsigned skip) {
    armed.hop = hop;
    armed.skip = skip;
}

bool flip_disarm(void) {
    const bool flipped = armed.hop.len == 0;
    armed.hop = TC_SLICE_EMPTY;
    return flipped;
}

static bool is_armed(const char *step, const char *data) {
    char hop[128];
    if (armed.hop.len == 0)
        return false;
    const struct suite_proc *p = suite_proc_self();
    /* A cluster without tercet-backup runs its jobs in the scrubber. */
    snprintf(hop, sizeof hop, "%s/%s/%s", suite_proc_is(p, "scrubber") ? "backup" : p->kind, step,
             data);
    return tc_slice_eq(armed.hop, tc_slice_str(hop));
}

/* One of the occurrences that were seen, each with the same probability. */
struct choice {
    uint32_t count;
    uint8_t *byte;
};

static void search_bytes(struct choice *c, struct tc_slice bytes) {
    const struct tc_slice marker = TC_SLICE_LIT(FLIP_INTACT);
    for (size_t i = 0; i < bytes.len; i++)
        if (tc_slice_has_prefix(tc_slice_from(bytes, i), marker) && life_one_in(++c->count))
            c->byte = (uint8_t *)(uintptr_t)&bytes.data[i + marker.len - 1];
}

/* The comparison of regions runs in the background, and checksums.md does not cover it. */
static bool compares_regions(const ProtobufCMessage *m) {
    return m->descriptor == &tercet__pb__group_sum__descriptor ||
           (m->descriptor == &tercet__pb__group_reply__descriptor &&
            ((const Tercet__Pb__GroupReply *)m)->sum.len > 0);
}

static void search_message(struct choice *c, const ProtobufCMessage *m) {
    if (m == NULL || compares_regions(m))
        return;
    for (unsigned i = 0; i < m->descriptor->n_fields; i++) {
        const ProtobufCFieldDescriptor *f = &m->descriptor->fields[i];
        const void *values = (const char *)m + f->offset;
        size_t count = 1;
        if (f->label == PROTOBUF_C_LABEL_REPEATED) {
            memcpy(&count, (const char *)m + f->quantifier_offset, sizeof count);
            values = *(const void *const *)values;
        }
        for (size_t k = 0; k < count; k++)
            if (f->type == PROTOBUF_C_TYPE_BYTES)
                search_bytes(c, proto_slice(((const ProtobufCBinaryData *)values)[k]));
            else if (f->type == PROTOBUF_C_TYPE_MESSAGE)
                search_message(c, ((const ProtobufCMessage *const *)values)[k]);
    }
}

static void flip(struct choice c) {
    if (c.byte == NULL || armed.skip-- > 0)
        return;
    suite_trace(life.suite, "---- a bit flips in %s", suite_proc_self()->label);
    *c.byte ^= 1;
    life.suite->fault_count++;
    armed.hop = TC_SLICE_EMPTY;
}

static void pass_bytes(const char *step, const char *data, struct tc_slice bytes) {
    struct choice c = {0};
    if (is_armed(step, data))
        search_bytes(&c, bytes);
    flip(c);
}

static void pass_message(const char *step, const ProtobufCMessage *m) {
    struct choice c = {0};
    if (m != NULL && is_armed(step, m->descriptor->short_name))
        search_message(&c, m);
    flip(c);
}

/* ---- the hops */

WRAP(bool, tc_checksum_list_add, struct tc_checksum_list **list, struct tc_arena *arena,
     struct tc_slice bytes) {
    const bool added = __real_tc_checksum_list_add(list, arena, bytes);
    pass_bytes("holds", "input", bytes);
    return added;
}

/* The damage stays in the sender's memory, so sending the message again does not help. */
WRAP(void, proto_checksum_append, struct tc_buf *out, const ProtobufCMessage *message) {
    pass_message("sends", message);
    __real_proto_checksum_append(out, message);
}

/* This stands for the network, and for the copies that are passed between threads. */
WRAP(ProtobufCMessage *, protobuf_c_message_unpack, const ProtobufCMessageDescriptor *type,
     ProtobufCAllocator *allocator, size_t len, const uint8_t *data) {
    ProtobufCMessage *message = __real_protobuf_c_message_unpack(type, allocator, len, data);
    /* In the sending region, only the simulator unpacks a RegionRequest, to count its rows. */
    if (type != &tercet__pb__region_request__descriptor || suite_proc_self()->region != 0)
        pass_message("unpacks", message);
    return message;
}

WRAP(tc_err, store__decide, const Tercet__Pb__ItemRequest *req, struct tc_slice old,
     struct tc_arena *scratch, struct store_decision *d) {
    pass_message("evaluates", &req->base);
    return __real_store__decide(req, old, scratch, d);
}

WRAP(void, entry_write_encode, const struct entry_write *w, const struct entry_mutation *mutations,
     size_t count, struct tc_buf *out) {
    __real_entry_write_encode(w, mutations, count, out);
    pass_bytes("encodes", "entry", tc_buf_slice(out));
}

WRAP(tc_err, stream__batch_add, struct stream_batch *b, const struct stream_shard *shard,
     const struct entry_write *w, struct stream_position *position) {
    pass_bytes("holds", "entry", w->mutations);
    return __real_stream__batch_add(b, shard, w, position);
}

WRAP(void, json_add_item, struct tc_buf *out, const char *key, struct tc_slice item) {
    pass_bytes("renders", "item", item);
    __real_json_add_item(out, key, item);
}

WRAP(tc_err, json_add_untrusted_item, struct tc_buf *out, const char *key, struct tc_slice item) {
    pass_bytes("renders", "item", item);
    return __real_json_add_untrusted_item(out, key, item);
}

WRAP(void, exec__checksum_output, struct exec_op *op) {
    __real_exec__checksum_output(op);
    pass_bytes("holds", "output", tc_buf_slice(op->req->out));
}

/* ---- observers */

WRAP(tc_err, store__group_propose, struct replica *r, enum paxos_entry_type type,
     struct tc_blob *body, uint32_t body_crc, uint64_t *ret_index) {
    if (suite_current->scenario == SCENARIO_BIT_FLIPS &&
        memmem(body->data, body->len, FLIP_DAMAGED, strlen(FLIP_DAMAGED)))
        suite_fail(suite_current, "%s logs damaged data", suite_proc_self()->label);
    return __real_store__group_propose(r, type, body, body_crc, ret_index);
}

static void report_mismatch(void *user, const char *what) {
    const struct suite_proc *p = suite_proc_self();
    (void)user;
    suite_trace(p->suite, "%s  checksum mismatch: %s", p->label, what);
    if (p->suite->scenario != SCENARIO_BIT_FLIPS)
        suite_fail(p->suite, "%s reports a checksum mismatch: %s", p->label, what);
}

/* The simulated processes share one reporter, so it cannot be that of any daemon. */
WRAP(void, tc_checksum_set_reporter, tc_checksum_reporter *report, void *user) {
    (void)report, (void)user;
    __real_tc_checksum_set_reporter(report_mismatch, NULL);
}
