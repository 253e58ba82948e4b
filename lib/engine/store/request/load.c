#include "engine/store/request/load.h"

#include "base/assert.h"
#include "base/minmax.h"
#include "base/mutant.h"
#include "core/item/capacity.h"
#include "engine/store/replica/replica.h"
#include "engine/store/reshape/split.h"

#include <stdlib.h>

enum {
    SAMPLE_MS = 1000,
    SMOOTH_MS = 5000,
    STEADY_MS = 60000,
    PPM_PER_PERMILLE = 1000,
    WINDOW_S = 10,     /* time span of the samples */
    STALE_MS = 3000,   /* without requests for this long, the load is 0 */
    REPEAT_MS = 60000, /* first delay before rechecking a load that cannot be split */
    REPEAT_MAX = 6,    /* the delay doubles this many times, to about an hour */
};

struct store_load {
    struct heat heat;
    struct heat_point point;
    struct tc_buf key; /* storage for point.key */
    uint64_t half_ns;  /* since when the load is above STORE_LOAD_HALF; 0: it is not */
    uint64_t hot_ns;   /* the same for STORE_LOAD_HOT */
    bool hot;          /* above STORE_LOAD_HOT for STORE_LOAD_HOT_MS */
    uint64_t next_ns;  /* earliest time to compute the split point again */
    uint32_t refusals;
};

/* ---- load */

static uint32_t load_permille(uint64_t mu, uint64_t ms, const struct bucket *b) {
    uint64_t rate_mu = ms ? mu * 1000 / ms : 0;
    return b->rate_mu_per_s ? (uint32_t)(rate_mu * 1000 / b->rate_mu_per_s) : 0;
}

/* Return the load since the previous sample. */
static uint32_t measure_demand(struct replica *r, uint64_t ms) {
    struct replica_demand *a = &r->request.demand;
    uint64_t refused_mu = TC_MUTANT("throttled-not-counted") ? 0 : CAPACITY_UNIT_MU;
    uint64_t read_mu = r->request.use.read_mu + r->request.use.throttled_reads * refused_mu;
    uint64_t write_mu = r->request.use.write_mu + r->request.use.throttled_writes * refused_mu;
    uint32_t reads =
        r->request.limits_reads ? load_permille(read_mu - a->read_mu, ms, &r->request.reads) : 0;
    uint32_t writes = r->request.limits_writes
                          ? load_permille(write_mu - a->write_mu, ms, &r->request.writes)
                          : 0;
    a->read_mu = read_mu;
    a->write_mu = write_mu;
    return reads > writes ? reads : writes;
}

uint32_t store__load_now(const struct replica *r) {
    uint64_t age_ms = (store__now_ns(r->store) - r->request.demand.sampled_ns) / STORE_MS_NS;
    return age_ms > STALE_MS ? 0 : r->request.demand.load;
}

static uint64_t decay_while_idle(uint64_t ppm, uint64_t idle_ms) {
    if (idle_ms <= STALE_MS)
        return ppm;
    return idle_ms >= STEADY_MS ? 0 : ppm * (STEADY_MS - idle_ms) / STEADY_MS;
}

uint32_t store__load_steady(const struct replica *r) {
    uint64_t idle_ms = (store__now_ns(r->store) - r->request.demand.sampled_ns) / STORE_MS_NS;
    return (uint32_t)(decay_while_idle(r->request.demand.steady_ppm, idle_ms) / PPM_PER_PERMILLE);
}

/* Add a sample of the last `ms` to the average. A new leader averages over its term only, because
 * it did not see the group's writes and consistent reads before. */
static void update_steady(struct replica *r, uint32_t load, uint64_t ms, uint64_t now_ns) {
    struct replica_demand *d = &r->request.demand;
    uint64_t span_ms = STEADY_MS, ppm = (uint64_t)load * PPM_PER_PERMILLE;
    if (r->group.term_ballot != 0)
        span_ms = min_u64(max_u64((now_ns - r->group.term_ns) / STORE_MS_NS, ms), STEADY_MS);
    d->steady_ppm = ms < STALE_MS ? (d->steady_ppm * (span_ms - ms) + ppm * ms) / span_ms
                                  : decay_while_idle(d->steady_ppm, ms);
    if (d->steady_ppm / PPM_PER_PERMILLE >= STORE_LOAD_COLD)
        d->warm_ns = now_ns;
}

/* ---- the split point */

static struct heat_point copy_split_point(struct store_load *l, struct heat_point p) {
    tc_buf_clear(&l->key);
    tc_buf_append_slice(&l->key, p.key);
    p.key = tc_buf_slice(&l->key);
    return p;
}

static void find_split_point(struct replica *r, uint64_t now_ns) {
    struct store_load *l = r->request.load;
    if (now_ns < l->next_ns)
        return;
    l->point = copy_split_point(l, heat_split_point(&l->heat));
    bool refused = l->point.kind != HEAT_SPLITS && l->point.kind != HEAT_FEW;
    uint64_t pause_ms = refused ? (uint64_t)REPEAT_MS << l->refusals : SAMPLE_MS;
    l->refusals += refused && l->refusals < REPEAT_MAX;
    l->next_ns = now_ns + pause_ms * STORE_MS_NS;
    r->store->hooks->load_changed(r);
}

static bool has_lasted(uint64_t *since_ns, bool holds, uint64_t ms, uint64_t now_ns) {
    if (!holds || *since_ns == 0)
        *since_ns = holds ? now_ns : 0;
    return holds && now_ns >= *since_ns + ms * STORE_MS_NS;
}

static void track_load(struct replica *r, uint32_t load, uint64_t now_ns) {
    if (r->request.load == NULL && load >= STORE_LOAD_HALF) {
        r->request.load = calloc(1, sizeof *r->request.load);
        TC_ASSERT(r->request.load != NULL);
        r->request.load->point.kind = HEAT_FEW;
        heat_init(&r->request.load->heat, r->group_id ^ now_ns);
    }
    struct store_load *l = r->request.load;
    if (l == NULL)
        return;
    heat_pace(&l->heat, r->request.demand.requests * WINDOW_S);
    bool half = has_lasted(&l->half_ns, load >= STORE_LOAD_HALF, STORE_LOAD_HALF_MS, now_ns);
    bool hot = has_lasted(&l->hot_ns, load >= STORE_LOAD_HOT, STORE_LOAD_HOT_MS, now_ns);
    if (hot != l->hot)
        l->next_ns = 0; /* the access pattern may have changed */
    l->hot = hot;
    if (hot || (half && !TC_MUTANT("no-early-capacity-request"))) {
        find_split_point(r, now_ns);
        return;
    }
    bool told = l->point.kind != HEAT_FEW;
    l->point.kind = HEAT_FEW;
    if (load < STORE_LOAD_COLD)
        store__load_free(r);
    if (told)
        r->store->hooks->load_changed(r);
}

/* Keep as much of the key as a split can use or a report can show. */
static void sample_key(struct replica *r, struct tc_slice key) {
    if (key.len > HEAT_KEY_BYTES_MAX)
        key.len = min_u64(key.len, max_u64(store__split_key_bytes_max(r), HEAT_KEY_BYTES_MAX));
    heat_note(&r->request.load->heat, key);
}

static void record_request(struct replica *r, struct tc_slice key, uint64_t now_ns) {
    uint64_t ms = (now_ns - r->request.demand.sampled_ns) / STORE_MS_NS;
    r->request.demand.requests++;
    if (r->request.load && key.len)
        sample_key(r, key);
    if (ms < SAMPLE_MS)
        return;
    uint32_t load = measure_demand(r, ms);
    update_steady(r, load, ms, now_ns);
    if (ms < STALE_MS) { /* after an idle period there is nothing to smooth */
        int64_t step = ((int64_t)load - r->request.demand.load) * (int64_t)ms / SMOOTH_MS;
        load = (uint32_t)(r->request.demand.load + step);
    }
    r->request.demand.sampled_ns = now_ns;
    r->request.demand.load = load;
    track_load(r, load, now_ns);
    r->request.demand.requests = 0;
}

static bool counts_as_demand(tc_err admitted) {
    return admitted == TC_OK || (admitted == TC_ETHROTTLED && !TC_MUTANT("throttled-not-sampled"));
}

void store__load_note(struct replica *r, struct tc_slice key, tc_err admitted) {
    if (!counts_as_demand(admitted) || r->group_id == STORE_SYSTEM_GID)
        return;
    record_request(r, key, store__now_ns(r->store));
}

void store__load_note_row(struct replica *r, struct tc_slice key, tc_err admitted) {
    if (counts_as_demand(admitted))
        record_request(r, key, store__now_ns(r->store));
}

bool store__load_is_hot(const struct replica *r) {
    return r->request.load && r->request.load->hot;
}

bool store__load_is_rising(const struct replica *r) {
    return r->request.load && r->request.load->hot_ns != 0 && !r->request.load->hot;
}

struct heat_point store__load_point(const struct replica *r) {
    return r->request.load ? r->request.load->point : (struct heat_point){.kind = HEAT_FEW};
}

struct heat_point store__load_top(const struct replica *r) {
    return r->request.load ? heat_top(&r->request.load->heat)
                           : (struct heat_point){.kind = HEAT_FEW};
}

void store__load_expire(struct replica *r) {
    if (r->request.load == NULL || store__load_now(r) > 0)
        return;
    store__load_free(r);
    r->store->hooks->load_changed(r);
}

void store__load_free(struct replica *r) {
    if (r->request.load == NULL)
        return;
    heat_deinit(&r->request.load->heat);
    tc_buf_deinit(&r->request.load->key);
    free(r->request.load);
    r->request.load = NULL;
}
