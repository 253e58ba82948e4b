#include "cluster/catalog/stores.h"

#include "base/alloc.h"
#include "base/map_free.h"
#include "engine/addrbook/exchange.h"
#include "engine/system/system.h"
#include "env/posix/posix.h"
#include "proto/methods.h"
#include "proto/storage.pb-c.h"
#include "rpc/target.h"

static const uint8_t unknown_store_id[ADDRBOOK_UUID_BYTES];

static struct tc_slice id_key(const uint8_t *id) {
    return tc_slice(id, ADDRBOOK_UUID_BYTES);
}

static bool is_unknown(const uint8_t *id) {
    return tc_slice_eq(id_key(id), id_key(unknown_store_id));
}

/* ---- a list of stores, while it is built */

struct list {
    struct catalog_store *at;
    size_t count;
    size_t displaced_count; /* the last ones of `count` */
    struct tc_map by_id, by_addr;
};

static struct list new_list(size_t capacity) {
    struct list l = {.at = tc_calloc(capacity + 1, sizeof *l.at)};
    return l;
}

static void free_list(struct list *l) {
    free(l->at);
    tc_map_deinit(&l->by_id);
    tc_map_deinit(&l->by_addr);
}

static struct catalog_store *find_id(const struct list *l, const uint8_t *id) {
    return is_unknown(id) ? NULL : tc_map_get(&l->by_id, id_key(id));
}

static struct catalog_store *find_addr(const struct list *l, const char *addr) {
    return tc_map_get(&l->by_addr, tc_slice_str(addr));
}

static const char *keep_string(struct catalog_stores *s, const char *text) {
    char *kept = tc_map_get(&s->strings, tc_slice_str(text));
    if (kept)
        return kept;
    kept = tc_strdup(text);
    (void)tc_map_put(&s->strings, tc_slice_str(text), kept);
    return kept;
}

static struct catalog_store *append_store(struct catalog_stores *s, struct list *l,
                                          const uint8_t *id, const char *addr) {
    struct catalog_store *to = &l->at[l->count++];
    memcpy(to->id, id, sizeof to->id);
    to->addr = keep_string(s, addr);
    return to;
}

/* Ignores an address that is not of the form HOST:PORT, and a store or address that the list has
 * already. */
static void add_store(struct catalog_stores *s, struct list *l, const uint8_t *id,
                      const char *addr) {
    const char *colon = strrchr(addr, ':');
    if (colon == NULL || colon == addr || colon[1 + strspn(colon + 1, "0123456789")] != '\0' ||
        find_id(l, id) || find_addr(l, addr))
        return;
    struct catalog_store *to = append_store(s, l, id, addr);
    (void)tc_map_put(&l->by_id, id_key(id), to);
    (void)tc_map_put(&l->by_addr, tc_slice_str(addr), to);
}

static void mark_seeds(const struct catalog_stores *s, struct list *l) {
    for (size_t i = 0; i < s->seed_count; i++) {
        struct catalog_store *by_id = find_id(l, s->seed_ids[i]);
        struct catalog_store *by_addr = find_addr(l, s->seeds[i]);
        if (by_id)
            by_id->seed = true;
        if (by_addr)
            by_addr->seed = true;
    }
}

/* Make the list the current one, and free it. Return true if the addresses changed. */
static bool adopt_list(struct catalog_stores *s, struct list *l) {
    const size_t count = l->count - l->displaced_count;
    bool changed = s->at == NULL || count != s->count || l->displaced_count != s->displaced_count;
    if (changed) {
        free(s->at);
        free((void *)s->addrs);
        s->at = tc_calloc(l->count + 1, sizeof *s->at);
        s->addrs = tc_calloc(l->count + 1, sizeof *s->addrs);
    }
    mark_seeds(s, l);
    s->count = count;
    s->displaced_count = l->displaced_count;
    for (size_t i = 0; i < l->count; i++) {
        changed = changed || s->addrs[i] != l->at[i].addr; /* equal strings are kept once */
        s->at[i] = l->at[i];
        s->addrs[i] = l->at[i].addr;
    }
    free_list(l);
    return changed;
}

void catalog_stores_init(struct catalog_stores *s, struct rpc *rpc, const char *const *seeds,
                         size_t seed_count) {
    struct list l = new_list(seed_count);
    *s = (struct catalog_stores){.rpc = rpc,
                                 .seeds = seeds,
                                 .seed_count = seed_count,
                                 .seed_ids = tc_calloc(seed_count + 1, sizeof *s->seed_ids)};
    for (size_t i = 0; i < seed_count; i++)
        add_store(s, &l, unknown_store_id, seeds[i]);
    (void)adopt_list(s, &l);
}

void catalog_stores_deinit(struct catalog_stores *s) {
    tc_map_free_all(&s->strings);
    free(s->seed_ids);
    free(s->at);
    free((void *)s->addrs);
    *s = (struct catalog_stores){0};
}

/* ---- queries */

static Tercet__Pb__AddressBook *fetch_address_book(const struct catalog_stores *s,
                                                   const char *addr) {
    struct tc_buf response = {0};
    Tercet__Pb__AddressBook *book = NULL;
    if (rpc_unary_wait(s->rpc, addr, RPC_CLUSTER_ADDRESSES, TC_SLICE_EMPTY, STORES_DEADLINE_MS,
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
    Tercet__Pb__NodeInfoRequest request = TERCET__PB__NODE_INFO_REQUEST__INIT;
    Tercet__Pb__NodeInfoReply *info;
    uint64_t group_id = SYSTEM_GID; /* a report of all groups may not fit in a message */
    request.group_ids = &group_id;
    request.n_group_ids = 1;
    tc_err err = proto_call_node_info(rpc_target(s->rpc, s->seeds[seed], STORES_DEADLINE_MS),
                                      &request, &info);
    enum seed kind = err == TC_EUNSUPPORTED ? SEED_OTHER : SEED_UNREACHABLE;
    if (info && info->store_uuid.len == sizeof s->seed_ids[seed]) {
        memcpy(s->seed_ids[seed], info->store_uuid.data, sizeof s->seed_ids[seed]);
        kind = SEED_STORE;
    }
    tercet__pb__node_info_reply__free_unpacked(info, NULL);
    return kind;
}

/* ---- building the new list */

static bool is_cluster_member(const Tercet__Pb__StoreAddress *m, struct addrbook_place *ret_place) {
    return (m->listed || (m->spoke_s != 0 && m->spoke_s <= STORES_HEARD_WITHIN_S)) &&
           addrbook_decode_place(m, ret_place);
}

static bool was_heard_later(const Tercet__Pb__StoreAddress *a, const Tercet__Pb__StoreAddress *b) {
    return a->spoke_s != 0 && (b->spoke_s == 0 || a->spoke_s < b->spoke_s);
}

/* Map each address to the listed store there that was heard last. */
static struct tc_map last_heard_by_addr(const Tercet__Pb__AddressBook *book) {
    struct tc_map last = {0};
    for (size_t i = 0; i < book->n_stores; i++) {
        Tercet__Pb__StoreAddress *m = book->stores[i];
        const Tercet__Pb__StoreAddress *rival = tc_map_get(&last, tc_slice_str(m->addr));
        if (m->listed && (rival == NULL || was_heard_later(m, rival)))
            (void)tc_map_put(&last, tc_slice_str(m->addr), m);
    }
    return last;
}

static bool has_lost_address(const struct tc_map *last_heard, const Tercet__Pb__StoreAddress *m) {
    return m->listed && was_heard_later(tc_map_get(last_heard, tc_slice_str(m->addr)), m);
}

/* Return the members in the address book. Of two stores at one address, a listed one wins, because
 * the other has left the directory: the node has a new disk, although its old store may still count
 * as recently heard. If both are listed, the one that was heard last wins. Otherwise the store that
 * is known already wins. */
static struct list current_stores(struct catalog_stores *s, const Tercet__Pb__AddressBook *book) {
    struct list l = new_list(book->n_stores);
    struct tc_map known = {0}, last_heard = last_heard_by_addr(book);
    struct addrbook_place p;
    for (size_t i = 0; i < s->count; i++)
        (void)tc_map_put(&known, id_key(s->at[i].id), &s->at[i]);
    for (int rank = 0; rank < 4; rank++)
        for (size_t i = 0; i < book->n_stores; i++)
            if (is_cluster_member(book->stores[i], &p) &&
                !has_lost_address(&last_heard, book->stores[i]) &&
                rank == 2 * !book->stores[i]->listed + !tc_map_get(&known, id_key(p.store)))
                add_store(s, &l, p.store, p.addr);
    tc_map_deinit(&known);
    tc_map_deinit(&last_heard);
    return l;
}

/* Add the stores in the address book to `next`, keeping the order of known ones. */
static void add_from_address_book(struct catalog_stores *s, const Tercet__Pb__AddressBook *book,
                                  struct list *next) {
    struct list current = current_stores(s, book);
    for (size_t i = 0; i < s->count; i++) {
        const struct catalog_store *old = &s->at[i];
        const struct catalog_store *now =
            is_unknown(old->id) ? find_addr(&current, old->addr) : find_id(&current, old->id);
        if (now)
            add_store(s, next, now->id, now->addr);
    }
    for (size_t i = 0; i < current.count; i++)
        add_store(s, next, current.at[i].id, current.at[i].addr);
    free_list(&current);
}

static void add_unknown_seeds(struct catalog_stores *s, struct list *next) {
    for (size_t i = 0; i < s->seed_count; i++) {
        if (find_id(next, s->seed_ids[i]) || find_addr(next, s->seeds[i]))
            continue;
        enum seed kind = identify_seed(s, i);
        if (kind == SEED_STORE)
            add_store(s, next, s->seed_ids[i], s->seeds[i]);
        else if (kind == SEED_UNREACHABLE && !s->has_directory)
            add_store(s, next, unknown_store_id, s->seeds[i]);
    }
}

static void add_displaced(struct catalog_stores *s, const Tercet__Pb__AddressBook *book,
                          struct list *next) {
    struct addrbook_place p;
    for (size_t i = 0; i < book->n_stores; i++)
        if (book->stores[i]->listed && addrbook_decode_place(book->stores[i], &p) &&
            !is_unknown(p.store) && !find_id(next, p.store) && find_addr(next, p.addr)) {
            (void)append_store(s, next, p.store, p.addr);
            next->displaced_count++;
        }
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
    struct list next = new_list(book->n_stores + s->seed_count);
    add_from_address_book(s, book, &next);
    s->has_directory = lists_any(book);
    add_unknown_seeds(s, &next);
    add_displaced(s, book, &next);
    tercet__pb__address_book__free_unpacked(book, NULL);
    return adopt_list(s, &next);
}
