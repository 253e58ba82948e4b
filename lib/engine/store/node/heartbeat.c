#include "engine/store/node/heartbeat.h"

#include "base/assert.h"
#include "base/crc32c.h"
#include "core/support/support.h"
#include "engine/store/cluster/addresses.h"
#include "engine/store/cluster/clock.h"
#include "engine/store/group/group.h"
#include "engine/store/request/overload.h"
#include "engine/store/rollback/peer_history.h"
#include "engine/store/runtime/disk.h"
#include "engine/store/runtime/link.h"
#include "engine/store/runtime/runtime.h"
#include "engine/store/schedule/schedule.h"

/* ---- lifecycle */

tc_err store__heartbeat_open(struct store *s) {
    struct paxos_options timers = store__group_timers(s);
    struct support_params params = {
        .boot = s->boot,
        .lease_ns = timers.lease_ns,
        .beat_ns = timers.beat_ns,
        .suspect_ns = timers.suspect_ns,
        .trace = &s->env.trace,
    };
    memcpy(params.store, s->uuid, sizeof params.store);
    return support_new(&params, &s->support);
}

void store__heartbeat_close(struct store *s) {
    clocks_deinit(&s->clocks);
    support_free(s->support);
    s->support = NULL;
}

/* ---- checksums */

static uint32_t crc_number(uint32_t crc, uint64_t number) {
    uint8_t le[8];
    for (unsigned b = 0; b < 8; b++)
        le[b] = (uint8_t)(number >> (8 * b));
    return tc_crc32c(crc, le, sizeof le);
}

static uint32_t crc_ends(uint32_t crc, ProtobufCBinaryData from, ProtobufCBinaryData to) {
    return tc_crc32c(tc_crc32c(crc, from.data, from.len), to.data, to.len);
}

uint32_t store__heartbeat_crc(const Tercet__Pb__NodeBeat *b) {
    uint32_t crc = crc_number(crc_number(0, b->boot), b->sent_ns);
    crc = crc_number(crc_number(crc, b->partial ? 1 : 0), b->n_group_ids);
    crc = crc_ends(crc, b->from_store, b->to_store);
    crc = tc_crc32c(crc, b->addr, strlen(b->addr));
    for (size_t i = 0; i < b->n_group_ids; i++)
        crc = crc_number(crc, b->group_ids[i]);
    for (size_t i = 0; i < b->n_numbers; i++)
        crc = crc_number(crc, b->numbers[i]);
    return crc;
}

uint32_t store__heartbeat_ack_crc(const Tercet__Pb__NodeBeatAck *a) {
    uint32_t crc = crc_number(crc_number(0, a->boot), a->epoch);
    crc = crc_number(crc_number(crc, a->to_boot), a->echo_ns);
    return crc_ends(crc, a->from_store, a->to_store);
}

uint32_t store__heartbeat_ack_wall_crc(const Tercet__Pb__NodeBeatAck *a) {
    return crc_number(crc_number(0, a->crc), a->wall_ns);
}

static bool uuids_are_valid(ProtobufCBinaryData from, ProtobufCBinaryData to) {
    return from.len == SUPPORT_UUID_BYTES && to.len == SUPPORT_UUID_BYTES;
}

/* ---- sending */

static void list_wakes(struct store *s, const struct support_beat *b, Tercet__Pb__NodeBeat *to) {
    to->group_ids = tc_arena_calloc(&s->scratch, b->wake_count + 1, sizeof *to->group_ids);
    to->numbers = tc_arena_calloc(&s->scratch, b->wake_count + 1, sizeof *to->numbers);
    TC_ASSERT(to->group_ids && to->numbers);
    to->n_group_ids = to->n_numbers = b->wake_count;
    for (size_t i = 0; i < b->wake_count; i++) {
        to->group_ids[i] = b->wakes[i].group_id;
        to->numbers[i] = b->wakes[i].number;
    }
}

static void send_heartbeat(struct store *s, const struct support_beat *b) {
    const char *addr = store__addresses_find(s, tc_slice(b->to, sizeof b->to));
    if (addr == NULL)
        return;
    Tercet__Pb__NodeBeat m = TERCET__PB__NODE_BEAT__INIT;
    m.from_store = proto_bytes(tc_slice(b->from, sizeof b->from));
    m.to_store = proto_bytes(tc_slice(b->to, sizeof b->to));
    m.boot = b->boot;
    m.sent_ns = b->sent_ns;
    m.partial = b->partial;
    m.addr = s->addr;
    m.addr_since = s->cluster.addresses->self.since;
    m.understands = STORE_UNDERSTANDS_PACKED;
    m.histories = store__peer_history_pack(s, b->to);
    tc_arena_reset(&s->scratch);
    list_wakes(s, b, &m);
    m.crc = store__heartbeat_crc(&m);
    s->counters.beats_out++;
    store__send(s, STORE_SEND_HEARTBEAT, addr, 0, &m.base);
}

static void send_ack(struct store *s, const struct support_ack *a) {
    const char *addr = store__addresses_find(s, tc_slice(a->to, sizeof a->to));
    if (addr == NULL)
        return;
    Tercet__Pb__NodeBeatAck m = TERCET__PB__NODE_BEAT_ACK__INIT;
    m.from_store = proto_bytes(tc_slice(a->from, sizeof a->from));
    m.to_store = proto_bytes(tc_slice(a->to, sizeof a->to));
    m.boot = a->boot;
    m.epoch = a->epoch;
    m.to_boot = a->to_boot;
    m.echo_ns = a->echo_ns;
    m.crc = store__heartbeat_ack_crc(&m);
    m.wall_ns = store__own_wall_ns(s);
    m.wall_crc = store__heartbeat_ack_wall_crc(&m);
    m.share = store__overload_share(s);
    m.clock_id = s->cluster.clock_id;
    m.histories = store__peer_history_pack(s, a->to);
    store__send(s, STORE_SEND_HEARTBEAT_ACK, addr, 0, &m.base);
}

/* ---- receiving */

static void dispatch_wakes(struct store *s, uint32_t slot, const Tercet__Pb__NodeBeat *m) {
    for (size_t i = 0; i < m->n_group_ids; i++) {
        struct replica *r = store__find(s, m->group_ids[i]);
        struct paxos_event ev = {.type = PAXOS_EV_WOKEN,
                                 .woken = {.slot = slot, .number = m->numbers[i]}};
        if (r && r->paxos)
            (void)store__group_step(r, &ev);
    }
}

tc_err store__heartbeat_decode(const Tercet__Pb__NodeBeat *m, struct support_beat *ret_beat) {
    if (!uuids_are_valid(m->from_store, m->to_store) || m->n_group_ids != m->n_numbers ||
        m->n_group_ids > SUPPORT_WAKES_MAX || strlen(m->addr) >= STORE_ADDR_BYTES_MAX ||
        store__heartbeat_crc(m) != m->crc)
        return TC_ECORRUPT;
    *ret_beat =
        (struct support_beat){.boot = m->boot, .sent_ns = m->sent_ns, .partial = m->partial != 0};
    memcpy(ret_beat->from, m->from_store.data, sizeof ret_beat->from);
    memcpy(ret_beat->to, m->to_store.data, sizeof ret_beat->to);
    return TC_OK;
}

tc_err store__heartbeat_ack_decode(const Tercet__Pb__NodeBeatAck *m, struct support_ack *ret_ack) {
    if (!uuids_are_valid(m->from_store, m->to_store) || store__heartbeat_ack_crc(m) != m->crc)
        return TC_ECORRUPT;
    *ret_ack = (struct support_ack){
        .boot = m->boot, .epoch = m->epoch, .to_boot = m->to_boot, .echo_ns = m->echo_ns};
    memcpy(ret_ack->from, m->from_store.data, sizeof ret_ack->from);
    memcpy(ret_ack->to, m->to_store.data, sizeof ret_ack->to);
    return TC_OK;
}

/* The woken groups are notified before the acknowledgment is sent, because later heartbeats then
 * count for every group that they do not list. */
void store_receive_heartbeat(struct store *s, const Tercet__Pb__NodeBeat *m) {
    struct support_beat b;
    struct support_ack ack;
    tc_err err = store__heartbeat_decode(m, &b);
    if (err == TC_OK && !store__addresses_accept_heartbeat(s, m))
        err = TC_ESTALE;
    if (err == TC_OK && memcmp(b.to, s->uuid, sizeof b.to) == 0)
        store__peer_history_receive(s, b.from, proto_slice(m->histories));
    if (err == TC_OK)
        err = support_recv_beat(s->support, store__now_ns(s), &b, &ack);
    if (err != TC_OK) {
        s->counters.messages_dropped++;
        return;
    }
    s->counters.beats_in++;
    store__link_heard(s, m);
    dispatch_wakes(s, support_find(s->support, b.from), m);
    send_ack(s, &ack);
}

void store_receive_heartbeat_ack(struct store *s, const Tercet__Pb__NodeBeatAck *m) {
    struct support_ack a;
    if (store__heartbeat_ack_decode(m, &a) != TC_OK ||
        (m->wall_ns != 0 && m->wall_crc != store__heartbeat_ack_wall_crc(m))) {
        s->counters.messages_dropped++;
        return;
    }
    if (a.to_boot == s->boot && memcmp(a.to, s->uuid, sizeof a.to) == 0)
        store__peer_history_receive(s, a.from, proto_slice(m->histories));
    support_recv_ack(s->support, store__now_ns(s), &a);
    if (a.to_boot == s->boot)
        store__clock_record_ack(s, a.from, a.echo_ns, m);
    struct store_link *link = store__link_find(s, a.from);
    if (link && m->share > 0 && m->share <= FAIR_ALL) {
        link->share = m->share;
        link->share_ns = store__now_ns(s);
    }
}

/* ---- timers */

void store__heartbeat_check_peers(struct store *s, uint64_t now_ns) {
    support_tick(s->support, now_ns);
    store__clock_tick(s, now_ns);
    if (support_take_changed(s->support))
        store__schedule_recheck_all(s);
}

void store__heartbeat_send(struct store *s, uint64_t now_ns) {
    struct support_beat b;
    /* A leader whose disk hangs must lose its leases, including those of quiet groups. */
    while (!store__disk_hangs(s, now_ns) && support_next_beat(s->support, now_ns, &b))
        send_heartbeat(s, &b);
}

uint64_t store__heartbeat_deadline_ns(const struct store *s) {
    return support_deadline_ns(s->support);
}
