#include "sync.h"

#include "base/assert.h"
#include "fleet.h"

static void exchange(struct perkle_sync *round, struct map *to, struct map *from,
                     struct tc_slice prefix, struct sync_cost *cost) {
    const Tercet__Pb__SyncRequest request = map_sync_request(to, prefix, /* now_ns= */ 0);
    struct tc_buf packed = {0};
    struct map_peer_state state;
    tc_err err = map_append_sync(from, &request, (struct map_time){.ms = FLEET_NOW_MS}, &packed);
    Tercet__Pb__SyncReply *reply = tercet__pb__sync_reply__unpack(NULL, packed.len, packed.data);
    TC_ASSERT(err == TC_OK && reply != NULL);
    TC_ASSERT(request.want_records || reply->n_records <= PERKLE_ANSWER_RECORDS_MAX);
    err = map_merge_sync(round, prefix, reply, FLEET_NOW_MS, &state);
    TC_ASSERT(err == TC_OK);
    cost->requests++;
    cost->bytes += packed.len;
    tercet__pb__sync_reply__free_unpacked(reply, NULL);
    tc_buf_deinit(&packed);
}

struct sync_cost sync_from(struct map *to, struct map *from) {
    struct tc_buf prefixes[PERKLE_SYNC_IN_FLIGHT_MAX] = {{0}};
    struct perkle_sync round = {0};
    struct sync_cost cost = {0};
    perkle_sync_start(&round, &to->tree);
    for (; !perkle_sync_done(&round); cost.round_trips++) {
        size_t count = 0;
        while (count < PERKLE_SYNC_IN_FLIGHT_MAX && perkle_sync_next(&round, &prefixes[count]))
            count++;
        for (size_t i = 0; i < count; i++)
            exchange(&round, to, from, tc_buf_slice(&prefixes[i]), &cost);
    }
    cost.changed = round.changed_count;
    cost.complete = !round.incomplete;
    perkle_sync_deinit(&round);
    for (size_t i = 0; i < PERKLE_SYNC_IN_FLIGHT_MAX; i++)
        tc_buf_deinit(&prefixes[i]);
    return cost;
}
