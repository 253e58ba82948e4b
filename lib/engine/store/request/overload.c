#include "engine/store/request/overload.h"

#include "base/assert.h"
#include "core/item/capacity.h"
#include "engine/store/replica/replica.h"
#include "engine/store/runtime/link.h"
#include "engine/store/schedule/turns.h"

#include <stdlib.h>

enum {
    OWN_QUEUE_MS = 250,    /* tolerated in the queue of one table, which delays no other */
    SHARE_VALID_MS = 2000, /* how long a follower's reported share is valid */
    BUSY_MS = 60000,       /* averaging period of the utilization */
};

/* ---- admission */

static bool is_light(struct replica *r) {
    const struct store *s = r->store;
    const uint64_t now_ns = store__now_ns(s);
    const uint64_t half_life_ns = UINT64_C(1) << TURNS_1_S;
    return fair_is_light(turns_use_at(store__tenant(r)->use, TURNS_1_S, now_ns),
                         turns_use_at(s->schedule.time.heaviest, TURNS_1_S, now_ns),
                         half_life_ns + now_ns % half_life_ns, s->request.overload.table_count);
}

bool store__overload_admits(struct replica *r) {
    if (__builtin_expect(r->request.meter == NULL, 1) ||
        fair_meter_open(r->request.meter, store__now_ns(r->store)) || is_light(r))
        return true;
    r->store->counters.throttled_node++;
    return false;
}

void store__overload_charge(struct replica *r, uint64_t mu, bool write) {
    fair_capacity_charge(&r->store->request.overload.capacity, mu, write);
    if (r->request.meter)
        fair_meter_charge(r->request.meter, write ? mu * FAIR_WRITE_READS : mu,
                          store__now_ns(r->store));
}

void store__overload_free(struct replica *r) {
    free(r->request.meter);
    r->request.meter = NULL;
}

/* ---- queueing delay */

void store_report_round_progress(struct store *s, uint64_t ns) {
    struct store_overload *c = &s->request.overload;
    c->busy_ns += ns > c->round_ns ? ns - c->round_ns : 0;
    c->round_ns = ns;
}

void store_report_round_time(struct store *s, uint64_t ns) {
    struct store_overload *c = &s->request.overload;
    store_report_round_progress(s, ns);
    c->round_ns = 0;
    const uint64_t delay_ns = turns_delay_ns(&s->schedule.time.turns, store__now_ns(s));
    const uint64_t paused_ns =
        delay_ns - store__min_ns(delay_ns, (uint64_t)OWN_QUEUE_MS * STORE_MS_NS);
    c->waited_ns = store__min_ns(c->waited_ns, ns > paused_ns ? ns : paused_ns);
}

struct store_room store_room(const struct store *s) {
    return (struct store_room){.share = s->request.overload.fair.share,
                               .kept = s->request.overload.fair.kept,
                               .busy = (uint32_t)(s->request.overload.busy / 1000)};
}

uint32_t store__overload_share(const struct store *s) {
    return s->request.overload.fair.share;
}

/* ---- dividing capacity */

static uint64_t demand_mu(const struct replica *r) {
    return r->request.use.read_mu + r->request.use.throttled_reads * CAPACITY_UNIT_MU +
           (r->request.use.write_mu + r->request.use.throttled_writes * CAPACITY_UNIT_MU) *
               FAIR_WRITE_READS;
}

static uint64_t provisioned_mu(const struct replica *r) {
    return (r->request.provisioned_reads +
            (uint64_t)r->request.provisioned_writes * FAIR_WRITE_READS) *
           CAPACITY_UNIT_MU;
}

/* Return the share of the most overloaded node among the group's members. */
static uint32_t followers_share(const struct replica *r, uint64_t now_ns) {
    const Tercet__Pb__Partition *p = r->desc->partition;
    uint32_t share = FAIR_ALL;
    for (size_t i = 0; i < p->n_members; i++) {
        const Tercet__Pb__Member *m = p->members[i];
        const struct store_link *l = m->store_uuid.len == STORE_UUID_BYTES
                                         ? store__link_find(r->store, m->store_uuid.data)
                                         : NULL;
        bool counts =
            l && l->share_ns && now_ns < l->share_ns + SHARE_VALID_MS * (uint64_t)STORE_MS_NS;
        if (counts && l->share < share)
            share = l->share;
    }
    return share;
}

/* Return the partition's recent demand, or 0 if it has had no requests. */
static uint64_t rate_mu(struct replica *r, uint64_t passed_ms) {
    uint64_t mu = demand_mu(r);
    if (mu == 0 || r->group_id == STORE_SYSTEM_GID)
        return 0;
    if (r->request.meter == NULL)
        r->request.meter = calloc(1, sizeof *r->request.meter);
    TC_ASSERT(r->request.meter != NULL);
    return fair_meter_follow(r->request.meter, mu, passed_ms);
}

/* Map a table id to a dense index. */
static uint32_t owner_of(struct tc_map *owners, uint64_t table_id) {
    uintptr_t number = (uintptr_t)tc_map_get(owners, tc_map_u64_key(&table_id));
    if (number == 0) {
        number = owners->count + 1;
        (void)tc_map_put(owners, tc_map_u64_key(&table_id), (void *)number);
    }
    return (uint32_t)(number - 1);
}

static void divide_capacity(struct store *s, uint64_t passed_ms, uint64_t now_ns) {
    struct fair_part *parts = calloc(s->replica_count + 1, sizeof *parts);
    struct replica **of = calloc(s->replica_count + 1, sizeof(struct replica *));
    struct tc_map tables = {0};
    size_t count = 0;
    TC_ASSERT(parts != NULL && of != NULL);
    for (size_t i = 0; i < s->replica_count; i++) {
        struct replica *r = s->replicas[i];
        uint64_t asked = rate_mu(r, passed_ms);
        if (asked == 0)
            continue;
        of[count] = r;
        parts[count++] = (struct fair_part){
            .owner = owner_of(&tables, r->desc->partition->table_id),
            .share = r->request.use.write_mu ? followers_share(r, now_ns) : FAIR_ALL,
            .asked = asked,
            .promised = provisioned_mu(r)};
    }
    struct fair_owner *owners = calloc(tables.count + 1, sizeof *owners);
    TC_ASSERT(owners != NULL);
    fair_divide(&s->request.overload.fair, owners, tables.count, parts, count);
    for (size_t i = 0; i < count; i++)
        fair_meter_allow(of[i]->request.meter, parts[i].allowed, now_ns);
    s->request.overload.table_count = tables.count;
    tc_map_deinit(&tables);
    free(owners);
    free((void *)of);
    free(parts);
}

/* ---- the tick */

static bool any_follower_overloaded(const struct store *s, uint64_t now_ns) {
    size_t at = 0;
    struct tc_slice key;
    void *value;
    while (tc_map_next(&s->runtime.links, &at, &key, &value)) {
        const struct store_link *l = value;
        if (l->share < FAIR_ALL && l->share_ns &&
            now_ns < l->share_ns + SHARE_VALID_MS * (uint64_t)STORE_MS_NS)
            return true;
    }
    return false;
}

static void note_use(struct store_overload *c, uint64_t passed_ms) {
    uint64_t permille = c->busy_ns / STORE_MS_NS * 1000 / passed_ms;
    uint64_t weight = passed_ms < BUSY_MS ? passed_ms : BUSY_MS;
    permille = permille < 1000 ? permille : 1000;
    c->busy = (c->busy * (BUSY_MS - weight) + permille * 1000 * weight) / BUSY_MS;
    c->busy_ns = 0;
}

void store__overload_tick(struct store *s, uint64_t now_ns) {
    struct store_overload *c = &s->request.overload;
    uint64_t passed_ms = (now_ns - c->at_ns) / STORE_MS_NS;
    if (passed_ms < FAIR_STEP_MS)
        return;
    /* If no work ended during the step, the store was idle or the same work lasted throughout. */
    uint64_t waited_ms = (c->waited_ns == UINT64_MAX ? c->round_ns : c->waited_ns) / STORE_MS_NS;
    c->at_ns = now_ns;
    c->waited_ns = UINT64_MAX;
    fair_adjust(&c->fair, waited_ms);
    fair_relax(&c->fair, c->busy_ns / 1000 / passed_ms);
    if (s->env.starved_ns && fair_capacity_window_ends(&c->capacity, passed_ms))
        c->capacity.starved_ns = s->env.starved_ns(s->env.user);
    fair_capacity_step(&c->capacity, c->busy_ns, passed_ms);
    note_use(c, passed_ms);
    bool was_short = c->limiting;
    c->limiting = fair_is_short(&c->fair) || any_follower_overloaded(s, now_ns);
    if (c->limiting)
        divide_capacity(s, passed_ms, now_ns);
    for (size_t i = 0; was_short && !c->limiting && i < s->replica_count; i++)
        store__overload_free(s->replicas[i]);
}
