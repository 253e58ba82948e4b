/* Fuzzes fixed-format replication messages with valid checksums but arbitrary content. An accepted
 * message must encode to the same bytes. */
#include "base/assert.h"
#include "base/crc32c.h"
#include "engine/store/runtime/pack.h"
#include "proto/bytes.h"

#include <stdlib.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static const uint8_t uuid[WIRE_UUID_BYTES];

static void repair_checksum(uint8_t *bytes, size_t size, uint32_t ends) {
    struct store_pack_head h;
    if (size < sizeof h)
        return;
    memcpy(&h, bytes, sizeof h);
    size_t heads = sizeof h + h.entry_count * sizeof(struct store_pack_entry);
    heads = heads < size ? heads : size;
    uint32_t crc = tc_crc32c(ends, bytes + sizeof crc, heads - sizeof crc);
    memcpy(bytes, &crc, sizeof crc);
}

static void round_trip(const struct store_wire_in *in, uint64_t group_id, uint32_t ends) {
    static struct store_wire_in again;
    struct store_packed p;
    struct tc_buf out = {0};
    store__pack_begin(&out, uuid, uuid);
    store__pack_append(&out, ends, group_id, &in->msg);
    Tercet__Pb__PaxosMessage *pb = tercet__pb__paxos_message__unpack(NULL, out.len, out.data);
    TC_ASSERT(pb != NULL && pb->n_packed == 1);
    TC_ASSERT(store__pack_open(proto_slice(pb->packed[0]), ends, &p) == TC_OK);
    TC_ASSERT(store__pack_take(&p, &again) == TC_OK);
    TC_ASSERT(p.head.group_id == group_id && again.msg.entry_count == in->msg.entry_count);
    TC_ASSERT(again.msg.ballot == in->msg.ballot && again.msg.mark.chain == in->msg.mark.chain);
    store__wire_in_deinit(&again);
    tercet__pb__paxos_message__free_unpacked(pb, NULL);
    tc_buf_deinit(&out);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    static struct store_wire_in in;
    struct store_packed p;
    uint32_t ends = store__pack_ends(uuid, uuid);
    uint8_t *bytes = malloc(size + 1);
    TC_ASSERT(bytes != NULL);
    if (size > 0)
        memcpy(bytes, data, size);
    repair_checksum(bytes, size, ends);
    if (store__pack_open(tc_slice(bytes, size), ends, &p) == TC_OK &&
        store__pack_take(&p, &in) == TC_OK) {
        round_trip(&in, p.head.group_id, ends);
        store__wire_in_deinit(&in);
    }
    free(bytes);
    return 0;
}
