#include "core/addrbook/addrbook.h"

#include "base/assert.h"

void addrbook_init(struct addrbook *b, uint64_t hold_ns) {
    *b = (struct addrbook){.hold_ns = hold_ns};
}

void addrbook_deinit(struct addrbook *b) {
    tc_buf_deinit(&b->entries);
    tc_buf_deinit(&b->order);
}

bool addrbook_place_set(struct addrbook_place *p, struct tc_slice store, const char *addr,
                        uint64_t since) {
    size_t len = strlen(addr);
    if (store.len != sizeof p->store || len == 0 || len >= sizeof p->addr)
        return false;
    *p = (struct addrbook_place){.since = since};
    memcpy(p->store, store.data, sizeof p->store);
    memcpy(p->addr, addr, len);
    return true;
}

/* ---- entries */

size_t addrbook_count(const struct addrbook *b) {
    return b->entries.len / sizeof(struct addrbook_entry);
}

static struct addrbook_entry *entry_at(const struct addrbook *b, size_t at) {
    TC_ASSERT(at < addrbook_count(b));
    return (struct addrbook_entry *)(void *)b->entries.data + at;
}

const struct addrbook_entry *addrbook_at(const struct addrbook *b, size_t at) {
    return entry_at(b, at);
}

static uint32_t *order_of(const struct addrbook *b) {
    return (uint32_t *)(void *)b->order.data;
}

/* Return the first position in the order whose UUID is not below `store`. */
static size_t position_of(const struct addrbook *b, const uint8_t *store) {
    size_t low = 0, high = b->order.len / sizeof(uint32_t);
    while (low < high) {
        size_t middle = (low + high) / 2;
        if (memcmp(entry_at(b, order_of(b)[middle])->place.store, store, ADDRBOOK_UUID_BYTES) < 0)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

static struct addrbook_entry *find_entry(const struct addrbook *b, const uint8_t *store) {
    size_t at = position_of(b, store);
    struct addrbook_entry *e = at < addrbook_count(b) ? entry_at(b, order_of(b)[at]) : NULL;
    return e && memcmp(e->place.store, store, ADDRBOOK_UUID_BYTES) == 0 ? e : NULL;
}

const struct addrbook_entry *addrbook_find(const struct addrbook *b, struct tc_slice store) {
    return store.len == ADDRBOOK_UUID_BYTES ? find_entry(b, store.data) : NULL;
}

/* Take the least valuable entry out of the order, and return its index. */
static size_t evict_entry(struct addrbook *b) {
    size_t index = 0;
    for (size_t i = 1; i < addrbook_count(b); i++) {
        const struct addrbook_entry *e = entry_at(b, i), *worst = entry_at(b, index);
        if (e->listed != worst->listed ? worst->listed : e->spoke_ns < worst->spoke_ns)
            index = i;
    }
    size_t at = position_of(b, entry_at(b, index)->place.store);
    b->order.len -= sizeof(uint32_t);
    memmove(order_of(b) + at, order_of(b) + at + 1, b->order.len - at * sizeof(uint32_t));
    return index;
}

static struct addrbook_entry *add_entry(struct addrbook *b, const struct addrbook_place *p) {
    size_t index = addrbook_count(b);
    if (index < ADDRBOOK_ENTRIES_MAX)
        (void)tc_buf_extend(&b->entries, sizeof(struct addrbook_entry));
    else
        index = evict_entry(b);
    size_t at = position_of(b, p->store), after_bytes = b->order.len - at * sizeof(uint32_t);
    (void)tc_buf_extend(&b->order, sizeof(uint32_t));
    memmove(order_of(b) + at + 1, order_of(b) + at, after_bytes);
    order_of(b)[at] = (uint32_t)index;
    *entry_at(b, index) = (struct addrbook_entry){.place = *p};
    return entry_at(b, index);
}

bool addrbook_live(const struct addrbook *b, const struct addrbook_entry *e, uint64_t now_ns) {
    return e->heard_ns != 0 && now_ns < e->heard_ns + b->hold_ns;
}

/* ---- updates */

static bool same_addr(const struct addrbook_entry *e, const struct addrbook_place *p) {
    return strcmp(e->place.addr, p->addr) == 0;
}

static void change_address(struct addrbook_entry *e, const struct addrbook_place *p) {
    uint64_t since = p->since > e->place.since ? p->since : e->place.since;
    *e = (struct addrbook_entry){.place = *p, .spoke_ns = e->spoke_ns, .listed = e->listed};
    e->place.since = since;
}

static void note_spoke(struct addrbook_entry *e, uint64_t spoke_ns) {
    if (spoke_ns > e->spoke_ns)
        e->spoke_ns = spoke_ns;
}

/* A second address claims to be this store, which is still live at its known address. If the claims
 * continue for hold_ns, they cannot be delayed messages. */
static enum addrbook_verdict record_rival_claim(const struct addrbook *b, struct addrbook_entry *e,
                                                uint64_t now_ns) {
    if (e->rival_ns == 0 || now_ns >= e->rival_last_ns + b->hold_ns)
        e->rival_ns = now_ns;
    e->rival_last_ns = now_ns;
    if (now_ns < e->rival_ns + b->hold_ns)
        return ADDRBOOK_DOUBT;
    e->rival_ns = 0;
    return ADDRBOOK_TWINS;
}

enum addrbook_verdict addrbook_heard(struct addrbook *b, const struct addrbook_place *p,
                                     uint64_t now_ns) {
    enum addrbook_verdict verdict = ADDRBOOK_KNOWN;
    struct addrbook_entry *e = find_entry(b, p->store);
    if (e == NULL) {
        e = add_entry(b, p);
        verdict = ADDRBOOK_NEWS;
    } else if (same_addr(e, p)) {
        verdict = ADDRBOOK_KNOWN;
    } else if (p->since != 0 && p->since < e->place.since) {
        return ADDRBOOK_STALE;
    } else if (addrbook_live(b, e, now_ns)) {
        return record_rival_claim(b, e, now_ns);
    } else {
        change_address(e, p);
        verdict = ADDRBOOK_NEWS;
    }
    if (p->since > e->place.since)
        e->place.since = p->since;
    e->heard_ns = now_ns;
    note_spoke(e, now_ns);
    return verdict;
}

enum addrbook_verdict addrbook_reported(struct addrbook *b, const struct addrbook_place *p,
                                        uint64_t spoke_ns, uint64_t now_ns) {
    struct addrbook_entry *e = find_entry(b, p->store);
    if (e == NULL) {
        note_spoke(add_entry(b, p), spoke_ns);
        return ADDRBOOK_NEWS;
    }
    if (same_addr(e, p)) {
        if (p->since > e->place.since)
            e->place.since = p->since;
        note_spoke(e, spoke_ns);
        return ADDRBOOK_KNOWN;
    }
    /* Addresses from stored records have since == 0. The latest one wins until a better source is
     * available. */
    bool newer = p->since > e->place.since || (e->place.since == 0 && e->heard_ns == 0);
    if (!newer)
        return ADDRBOOK_STALE;
    if (addrbook_live(b, e, now_ns))
        return ADDRBOOK_DOUBT;
    change_address(e, p);
    note_spoke(e, spoke_ns);
    return ADDRBOOK_NEWS;
}

void addrbook_list(struct addrbook *b, struct tc_slice store, bool listed) {
    struct addrbook_entry *e = store.len == ADDRBOOK_UUID_BYTES ? find_entry(b, store.data) : NULL;
    if (e)
        e->listed = listed;
}
