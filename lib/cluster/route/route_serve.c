/* Helpers for checking that storage nodes are serving this router's requests. */
#include "cluster/route/route_private.h"
#include "proto/bytes.h"

void route__note_served(struct route *r) {
    __atomic_store_n(&r->served_ns, daemon_now_ns(), __ATOMIC_RELAXED);
}

uint64_t route_served_ns(const struct route *r) {
    return __atomic_load_n(&r->served_ns, __ATOMIC_RELAXED);
}

/* Append the smallest key that an item in the partition can have. */
static void first_key(const Tercet__Pb__Partition *p, struct tc_buf *out) {
    static const uint8_t least[9] = {0};
    if (p->start.len > 0)
        tc_buf_append_slice(out, proto_slice(p->start));
    else
        tc_buf_append(out, least, sizeof least);
}

bool route_some_key(struct route *r, uint64_t turn, uint64_t *ret_table_id,
                    struct tc_buf *ret_key) {
    size_t at = 0, others = 0, partitions = 0;
    struct tc_slice key;
    void *value;
    pthread_mutex_lock(&r->lock);
    while (tc_map_next(&r->partitions, &at, &key, &value))
        others++;
    size_t wanted = others ? turn % others : 0;
    uint64_t round = others ? turn / others : 0;
    at = 0;
    for (size_t i = 0; partitions == 0 && tc_map_next(&r->partitions, &at, &key, &value); i++) {
        const struct route__partitions *list = value;
        uint64_t id = 0;
        memcpy(&id, key.data, sizeof id);
        if (i < wanted || id == SYSTEM_TABLE_ID || list->count == 0)
            continue;
        partitions = list->count;
        *ret_table_id = id;
        first_key(list->at[round % partitions]->pb, ret_key);
    }
    pthread_mutex_unlock(&r->lock);
    return partitions > 0;
}
