#include "engine/addrbook/exchange.h"

#include "base/alloc.h"
#include "proto/bytes.h"

#define S_NS UINT64_C(1000000000)

/* The message points into *p, which must outlive it. */
static void fill_store_address(const struct addrbook_place *p, Tercet__Pb__StoreAddress *to) {
    tercet__pb__store_address__init(to);
    to->store_uuid = proto_bytes(tc_slice(p->store, sizeof p->store));
    to->addr = (char *)(uintptr_t)p->addr;
    to->since = p->since;
}

void addrbook_pack(const struct addrbook *b, uint64_t now_ns, struct tc_buf *out) {
    size_t count = addrbook_count(b);
    Tercet__Pb__AddressBook book = TERCET__PB__ADDRESS_BOOK__INIT;
    Tercet__Pb__StoreAddress *stores = tc_calloc(count + 1, sizeof *stores);
    book.stores = tc_calloc(count + 1, sizeof(Tercet__Pb__StoreAddress *));
    for (size_t i = 0; i < count; i++) {
        const struct addrbook_entry *e = addrbook_at(b, i);
        fill_store_address(&e->place, &stores[i]);
        stores[i].live = addrbook_live(b, e, now_ns);
        stores[i].listed = e->listed && now_ns != UINT64_MAX;
        if (e->spoke_ns != 0 && now_ns != UINT64_MAX)
            stores[i].spoke_s = (uint32_t)((now_ns - e->spoke_ns) / S_NS) + 1;
        book.stores[book.n_stores++] = &stores[i];
    }
    proto_append(out, &book.base);
    free((void *)book.stores);
    free(stores);
}

bool addrbook_decode_place(const Tercet__Pb__StoreAddress *m, struct addrbook_place *ret_place) {
    return addrbook_place_set(ret_place, proto_slice(m->store_uuid), m->addr, m->since);
}

uint64_t addrbook_last_heard_ns(const Tercet__Pb__StoreAddress *m, uint64_t now_ns) {
    uint64_t ago_ns = m->spoke_s ? (m->spoke_s - 1) * S_NS : UINT64_MAX;
    return ago_ns < now_ns ? now_ns - ago_ns : 0;
}

void addrbook_handle_request(struct addrbook *b, const Tercet__Pb__AddressBook *asked,
                             uint64_t now_ns, struct tc_buf *out) {
    struct addrbook_place p;
    if (asked->n_stores == 1 && addrbook_decode_place(asked->stores[0], &p))
        (void)addrbook_heard(b, &p, now_ns);
    addrbook_pack(b, now_ns, out);
}
