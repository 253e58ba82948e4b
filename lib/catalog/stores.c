#include "catalog/stores.h"

#include "engine/addrbook/exchange.h"
#include "env/posix/posix.h"
#include "proto/bytes.h"
#include "proto/storage.pb-c.h"
#include "rpc/unary.h"

#include <stdio.h>

static const uint8_t unknown_store_id[ADDRBOOK_UUID_BYTES];

/* Ignores an address that is not of the form HOST:PORT. */
static void add_store(struct catalog_stores *s, const uint8_t *id, const char *addr) {
    const char *colon = strrchr(addr, ':');
    if (s->count == CATALOG_ADDRS_MAX || colon == NULL || colon == addr ||
        colon[1 + strspn(colon + 1, "0123456789")] != '\0')
        return;
    struct catalog_store *to = &s->at[s->count++];
    memcpy(to->id, id, sizeof to->id);
    (void)snprintf(to->addr, sizeof to->addr, "%s", addr);
}

static void mark_seeds(struct catalog_stores *s) {
    for (size_t i = 0; i < s->count; i++) {
        struct catalog_store *to = &s->at[i];
        to->seed = false;
        for (size_t k = 0; k < s->seed_count && !to->seed; k++)
            to->seed = strcmp(to->addr, s->seeds[k]) == 0 ||
                       (memcmp(to->id, unknown_store_id, sizeof unknown_store_id) != 0 &&
                        memcmp(to->id, s->seed_ids[k], sizeof to->id) == 0);
    }
}

static void update_addr_pointers(struct catalog_stores *s) {
    for (size_t i = 0; i < s->count; i++)
        s->addrs[i] = s->at[i].addr;
}

void catalog_stores_init(struct catalog_stores *s, struct rpc *rpc, const char *const *seeds,
                         size_t seed_count) {
    *s = (struct catalog_stores){.rpc = rpc, .seeds = seeds, .seed_count = seed_count};
    if (s->seed_count > CATALOG_ADDRS_MAX)
        s->seed_count = CATALOG_ADDRS_MAX;
    for (size_t i = 0; i < s->seed_count; i++)
        add_store(s, unknown_store_id, seeds[i]);
    mark_seeds(s);
    update_addr_pointers(s);
}

/* ---- queries */

static Tercet__Pb__AddressBook *fetch_address_book(const struct catalog_stores *s,
                                                   const char *addr) {
    struct tc_buf response = {0};
    Tercet__Pb__AddressBook *book = NULL;
    if (rpc_unary_wait(s->rpc, addr, ADDRBOOK_METHOD, TC_SLICE_EMPTY, STORES_DEADLINE_MS,
                       &response) == TC_OK)
        book = tercet__pb__address_book__unpack(NULL, response.len, response.data);
    tc_buf_deinit(&response);
    return book;
}

/* Query the node that responded last, then the other known nodes. The seeds come last because they
 * may be out of date. */
static Tercet__Pb__AddressBook *fetch_any_address_book(struct catalog_stores *s) {
    uint64_t until_ns = posix_mono_ns() + STORES_TOTAL_DEADLINE_MS * UINT64_C(1000000);
    size_t all = s->count + s->seed_count;
    Tercet__Pb__AddressBook *book = NULL;
    for (size_t i = 0; i < all && posix_mono_ns() < until_ns; i++) {
        size_t at = s->turn % all;
        book = fetch_address_book(s, at < s->count ? s->at[at].addr : s->seeds[at - s->count]);
        if (book)
            break;
        s->turn = at + 1;
    }
    return book;
}

enum seed {
    SEED_UNREACHABLE,
    SEED_STORE,
    SEED_OTHER, /* a memds, which knows about stores but is not one */
};

/* Get a seed's store ID. The seed may be an alias of a known address, and only the ID shows that.
 */
static enum seed identify_seed(struct catalog_stores *s, size_t seed) {
    struct tc_buf response = {0};
    tc_err err = rpc_unary_wait(s->rpc, s->seeds[seed], "/tercet.Storage/NodeInfo", TC_SLICE_EMPTY,
                                STORES_DEADLINE_MS, &response);
    Tercet__Pb__NodeInfoReply *info =
        err == TC_OK ? tercet__pb__node_info_reply__unpack(NULL, response.len, response.data)
                     : NULL;
    enum seed kind = err == TC_EUNSUPPORTED ? SEED_OTHER : SEED_UNREACHABLE;
    if (info && info->store_uuid.len == sizeof s->seed_ids[seed]) {
        memcpy(s->seed_ids[seed], info->store_uuid.data, sizeof s->seed_ids[seed]);
        kind = SEED_STORE;
    }
    if (info)
        tercet__pb__node_info_reply__free_unpacked(info, NULL);
    tc_buf_deinit(&response);
    return kind;
}

/* ---- building the new list */

static bool is_cluster_member(const Tercet__Pb__StoreAddress *m, struct addrbook_place *ret_place) {
    return (m->listed || (m->spoke_s != 0 && m->spoke_s <= STORES_HEARD_WITHIN_S)) &&
           addrbook_decode_place(m, ret_place);
}

static const struct catalog_store *find_store(const struct catalog_stores *s, const uint8_t *id) {
    for (size_t i = 0; i < s->count; i++)
        if (memcmp(s->at[i].id, id, ADDRBOOK_UUID_BYTES) == 0)
            return &s->at[i];
    return NULL;
}

static bool has_addr(const struct catalog_stores *s, const char *addr) {
    for (size_t i = 0; i < s->count; i++)
        if (strcmp(s->at[i].addr, addr) == 0)
            return true;
    return false;
}

static bool is_same_store(const struct catalog_store *s, const struct addrbook_place *p) {
    if (memcmp(s->id, unknown_store_id, sizeof unknown_store_id) == 0)
        return strcmp(s->addr, p->addr) == 0;
    return memcmp(s->id, p->store, sizeof p->store) == 0;
}

/* The store has left the directory, which lists another one at its address: the node has a new
 * disk. The old store may still count as recently heard. */
static bool is_replaced(const Tercet__Pb__AddressBook *book, size_t i, const char *addr) {
    struct addrbook_place p;
    for (size_t k = 0; !book->stores[i]->listed && k < book->n_stores; k++)
        if (book->stores[k]->listed && addrbook_decode_place(book->stores[k], &p) &&
            strcmp(p.addr, addr) == 0)
            return true;
    return false;
}

static bool is_current(const Tercet__Pb__AddressBook *book, size_t i,
                       struct addrbook_place *ret_place) {
    return is_cluster_member(book->stores[i], ret_place) && !is_replaced(book, i, ret_place->addr);
}

/* Add the stores in the address book to `next`, keeping the order of known ones. A second store at
 * the same address is stale and is skipped. Returns true if the node directory lists any store. */
static bool add_from_address_book(const struct catalog_stores *old,
                                  const Tercet__Pb__AddressBook *book,
                                  struct catalog_stores *next) {
    struct addrbook_place p;
    bool listed = false;
    for (size_t k = 0; k < old->count; k++)
        for (size_t i = 0; i < book->n_stores; i++)
            if (is_current(book, i, &p) && is_same_store(&old->at[k], &p) &&
                !find_store(next, p.store) && !has_addr(next, p.addr))
                add_store(next, p.store, p.addr);
    for (size_t i = 0; i < book->n_stores; i++) {
        listed = listed || book->stores[i]->listed;
        if (is_current(book, i, &p) && !find_store(next, p.store) && !has_addr(next, p.addr))
            add_store(next, p.store, p.addr);
    }
    return listed;
}

static void add_unknown_seeds(struct catalog_stores *next, bool has_directory) {
    for (size_t i = 0; i < next->seed_count; i++) {
        const uint8_t *id = next->seed_ids[i];
        bool known =
            memcmp(id, unknown_store_id, sizeof unknown_store_id) != 0 && find_store(next, id);
        if (known || has_addr(next, next->seeds[i]))
            continue;
        enum seed kind = identify_seed(next, i);
        if (kind == SEED_STORE && !find_store(next, id))
            add_store(next, id, next->seeds[i]);
        else if (kind == SEED_UNREACHABLE && !has_directory)
            add_store(next, unknown_store_id, next->seeds[i]);
    }
}

static bool have_same_addrs(const struct catalog_stores *a, const struct catalog_stores *b) {
    bool same = a->count == b->count;
    for (size_t i = 0; same && i < a->count; i++)
        same = strcmp(a->at[i].addr, b->at[i].addr) == 0;
    return same;
}

static bool lists_any(const Tercet__Pb__AddressBook *book) {
    for (size_t i = 0; i < book->n_stores; i++)
        if (book->stores[i]->listed)
            return true;
    return false;
}

/* A memds knows which nodes it has heard from, but not which belong to the cluster. Get the full
 * address book from one of those nodes. */
static Tercet__Pb__AddressBook *refetch_from_store(const struct catalog_stores *s,
                                                   Tercet__Pb__AddressBook *book_take) {
    Tercet__Pb__AddressBook *better = NULL;
    struct addrbook_place p;
    for (size_t i = 0; i < book_take->n_stores && better == NULL; i++)
        if (is_cluster_member(book_take->stores[i], &p))
            better = fetch_address_book(s, p.addr);
    if (better == NULL)
        return book_take;
    tercet__pb__address_book__free_unpacked(book_take, NULL);
    return better;
}

bool catalog_stores_find(struct catalog_stores *s) {
    Tercet__Pb__AddressBook *book = fetch_any_address_book(s);
    if (book && !lists_any(book))
        book = refetch_from_store(s, book);
    if (book == NULL)
        return false;
    struct catalog_stores next = *s;
    next.count = 0;
    add_unknown_seeds(&next, add_from_address_book(s, book, &next));
    mark_seeds(&next);
    tercet__pb__address_book__free_unpacked(book, NULL);
    bool changed = !have_same_addrs(s, &next);
    *s = next;
    update_addr_pointers(s);
    return changed;
}
