/* items: parses and compares the items of Scan and Query responses.
 *
 * Values are flat, so each item of a response ends with "}}". A missing attribute is read as 0,
 * which no client writes. Lists are allocated on the heap until suite_items_deinit.
 */
#ifndef TC_SIM_SUITE_ITEMS_H
#define TC_SIM_SUITE_ITEMS_H

#include "sim/suite/client/client.h"

enum suite_attribute {
    ITEM_STAMP = 1,
    ITEM_COUNT = 2,
    ITEM_LOCAL = 4,
    ITEM_GLOBAL = 8,
    ITEM_MORE = 16,
    ITEM_EVERYTHING = 31,
};

struct suite_item {
    char pk[16];
    char sk[8];
    uint64_t stamp;
    uint64_t count;
    uint64_t local; /* letter 1 to 3 */
    uint64_t global;
    uint64_t more;
};

struct suite_items {
    struct suite_item *at;
    size_t count;
    size_t cap;
};

/* Append the items of a response to the list. */
void suite_items_read(struct suite_items *list, struct tc_slice body);
/* Append the rows that an index must have: the items with all attributes in `needs`, reduced to
 * those and `projects`. Both are bits of enum suite_attribute. */
void suite_items_derive(const struct suite_items *table, unsigned needs, unsigned projects,
                        struct suite_items *ret);
/* Sort and compare both lists. If they differ, describe the difference in text. */
bool suite_items_equal(struct suite_items *actual, struct suite_items *expected, char *text,
                       size_t max);
const struct suite_item *suite_items_find(const struct suite_items *list, const char *pk,
                                          const char *sk);
void suite_items_clear(struct suite_items *list);
void suite_items_deinit(struct suite_items *list);

/* Scan all pages of an index, or of the table if index is NULL. The items are valid only during
 * the call of `done`. */
typedef void (*suite_scan_fn)(struct suite *s, enum suite_outcome outcome,
                              const struct suite_items *items);
void suite_scan(struct suite *s, const char *index, bool strong, suite_scan_fn done);

#endif
