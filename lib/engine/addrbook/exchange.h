/* Converts an address book (core/addrbook) to and from AddressBook messages. Invalid entries from a
 * peer are skipped. */
#ifndef TC_ENGINE_ADDRBOOK_EXCHANGE_H
#define TC_ENGINE_ADDRBOOK_EXCHANGE_H

#include "core/addrbook/addrbook.h"

#include "proto/addrbook.pb-c.h"

/* Append the entire book as a packed message. For a copy that is stored on disk, pass UINT64_MAX
 * as `now_ns` to omit the transient fields. */
void addrbook_pack(const struct addrbook *b, uint64_t now_ns, struct tc_buf *out);
/* Decode one address. Returns false if it is invalid. */
bool addrbook_decode_place(const Tercet__Pb__StoreAddress *m, struct addrbook_place *ret_place);
/* Return when any peer last heard from the store, on the same clock as now_ns, or 0 if unknown. */
uint64_t addrbook_last_heard_ns(const Tercet__Pb__StoreAddress *m, uint64_t now_ns);
/* Handle an Addresses request: record the sender's address, if it gave one, and append the entire
 * book as the packed response. */
void addrbook_handle_request(struct addrbook *b, const Tercet__Pb__AddressBook *asked,
                             uint64_t now_ns, struct tc_buf *out);

#endif
