/* Checks an item against the size limit. */
#ifndef TC_CORE_ITEM_FITS_H
#define TC_CORE_ITEM_FITS_H

#include "core/item/item.h"

enum {
    ITEM_SIZE_PER_BYTE_MAX = 2, /* of the encoding; a NULL in a list reaches it */
};

/* Return true if a checked item has at most ITEM_BYTES_MAX. Most items need not be measured. */
static inline bool item_fits(struct tc_slice item) {
    return item.len <= ITEM_BYTES_MAX / ITEM_SIZE_PER_BYTE_MAX ||
           item_size_bytes(item) <= ITEM_BYTES_MAX;
}

#endif
