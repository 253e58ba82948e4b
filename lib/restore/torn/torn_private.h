/* Functions that the files of this directory share. */
#ifndef TC_RESTORE_TORN_TORN_PRIVATE_H
#define TC_RESTORE_TORN_TORN_PRIVATE_H

#include "restore/torn/torn.h"

/* A write at time_ns that discarded the item's writes from since_ns on. */
struct torn__undo {
    uint64_t since_ns, time_ns;
};

/* Find or add an item. */
struct torn_item *torn__item(struct torn *t, uint64_t table_id, struct tc_slice key);
void torn__free_item(struct torn_item *item);
/* Find a part, or add it as missing. The result is valid until the next call. */
struct torn_part *torn__part(struct torn *t, struct torn_transaction *x, struct txn_part which);
void torn__free_part(struct torn *t, struct torn_part *p);
void torn__free_transaction(struct torn *t, struct torn_transaction *x);

#endif
