#include "engine/store/cluster/clock.h"

#include "base/hash.h"
#include "base/mutant.h"
#include "core/support/support.h"
#include "engine/store/cluster/addresses.h"
#include "engine/store/runtime/runtime.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

enum {
    WAIT_MS = 2000, /* wait after a start for clocks that could break a tie */
    LOG_EVERY_S = 600,
    TEXT_MAX = 32,
};

#define CLOCK_ID 0x80000000 /* distinguishes clock ids from peer slots */

/* The stores of one process share a clock, which must count once. The id is stable across
 * restarts, because otherwise the clock would count twice for a while. */
uint32_t store_clock_id(const struct store *s) {
    return s->cluster.clock_id;
}

uint32_t store__clock_id_of(const uint8_t *uuid) {
    uint32_t id;
    memcpy(&id, uuid, sizeof id);
    return id | CLOCK_ID;
}

static bool has_majority(const struct store *s) {
    enum clocks_state state = store_clock(s).state;
    return state == CLOCKS_AGREED || state == CLOCKS_WRONG;
}

/* Only ticks and acknowledgments change the result, so it cannot change between choosing an
 * entry's time and proposing the entry. */
bool store__clock_waited_since(const struct store *s, uint64_t since_ns) {
    return s->cluster.clock_now_ns >= since_ns + (uint64_t)WAIT_MS * STORE_MS_NS;
}

static void update_known(struct store *s) {
    if (s->cluster.clock_known || !clocks_answered(&s->clocks))
        return;
    bool waited = s->cluster.first_clock_ack_ns != 0 &&
                  store__clock_waited_since(s, s->cluster.first_clock_ack_ns);
    s->cluster.clock_known = has_majority(s) || support_all_answered(s->support) || waited ||
                             TC_MUTANT("trust-first-clock");
}

void store__clock_record_ack(struct store *s, const uint8_t *peer, uint64_t sent_ns,
                             const Tercet__Pb__NodeBeatAck *ack) {
    if (memcmp(peer, s->uuid, sizeof s->uuid) == 0)
        return; /* a group may make the store send heartbeats to itself */
    uint32_t slot = support_find(s->support, peer);
    if (slot == 0)
        return;
    bool own = ack->clock_id == s->cluster.clock_id, silent = own || TC_MUTANT("trust-wrong-clock");
    uint32_t id = ack->clock_id ? ack->clock_id | CLOCK_ID : slot;
    const char *addr = store__addresses_find(s, tc_slice(peer, STORE_UUID_BYTES));
    clocks_hear(&s->clocks, id, sent_ns, store__now_ns(s), silent ? 0 : ack->wall_ns);
    clocks_locate(&s->clocks, id, addr ? tc_hash64(tc_slice_str(addr), 0) : 0);
    if (!own && s->cluster.first_clock_ack_ns == 0)
        s->cluster.first_clock_ack_ns = store__now_ns(s);
    update_known(s);
}

bool store__clock_known(const struct store *s) {
    return s->cluster.clock_known || !support_has_peers(s->support);
}

struct store_clock store_clock(const struct store *s) {
    struct clocks_verdict v = clocks_judge(&s->clocks, store__now_ns(s), store__own_wall_ns(s));
    return (struct store_clock){.state = v.state, .off_ns = v.off_ns};
}

uint64_t store__clock_agreed_ms(const struct store *s) {
    return has_majority(s) ? store__wall_ns(s) / STORE_MS_NS : 0;
}

/* ---- logging */

static void time_text(uint64_t wall_ns, char to[TEXT_MAX]) {
    time_t seconds = (time_t)(wall_ns / STORE_SECOND_NS);
    struct tm tm;
    if (gmtime_r(&seconds, &tm) == NULL || strftime(to, TEXT_MAX, "%Y-%m-%dT%H:%M:%SZ", &tm) == 0)
        (void)snprintf(to, TEXT_MAX, "%" PRIu64, wall_ns / STORE_SECOND_NS);
}

static void log_clock_state(const struct store *s, const char *what) {
    char text[320], own[TEXT_MAX], others[TEXT_MAX];
    time_text(store__own_wall_ns(s), own);
    time_text(store__wall_ns(s), others);
    (void)snprintf(text, sizeof text, "what=\"%s\" own_clock=%s cluster_time=%s", what, own,
                   others);
    store__notify(s, text);
}

static bool clock_is_bad(enum clocks_state state) {
    return state == CLOCKS_WRONG || state == CLOCKS_APART;
}

void store__clock_tick(struct store *s, uint64_t now_ns) {
    s->cluster.clock_now_ns = now_ns;
    update_known(s);
    if (now_ns < s->cluster.clock_tick_ns)
        return;
    s->cluster.clock_tick_ns = now_ns + STORE_SECOND_NS;
    enum clocks_state before = s->cluster.clock_state, is = store_clock(s).state;
    s->cluster.clock_state = is;
    if (clock_is_bad(before) && !clock_is_bad(is))
        log_clock_state(s, "the clock of this node is correct again");
    if (!clock_is_bad(is) || (is == before && now_ns < s->cluster.clock_report_ns))
        return;
    s->cluster.clock_report_ns = now_ns + (uint64_t)LOG_EVERY_S * STORE_SECOND_NS;
    log_clock_state(
        s, is == CLOCKS_WRONG
               ? "the clock of this node is wrong; using the other nodes' time. Check its NTP "
                 "service (chronyc tracking)"
               : "the clocks of this node and its peer differ; using the earlier one. Check "
                 "the NTP service of both (chronyc tracking)");
}

void store__push(struct store *s, const Tercet__Pb__PushRequest *msg) {
    Tercet__Pb__PushRequest timed = *msg;
    timed.wall_ms = store__clock_agreed_ms(s);
    store__push_send(s, &timed);
}
