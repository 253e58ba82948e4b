/* The change list of a version 3 WRITE entry, from which stream records are made.
 *
 *   per change: varint mutation number, ascending | u8 kind | u8 cause
 *               | u8 old image (0 none, 1 follows, 2 is the entry's old item) | [lenbytes old
 * image]
 *
 * The key and the new image are those of the mutation. Applying an entry ignores the list. */
#ifndef TC_CORE_ENTRY_CHANGE_H
#define TC_CORE_ENTRY_CHANGE_H

#include "core/entry/entry.h"

enum entry_change_kind {
    ENTRY_INSERT = 1,
    ENTRY_MODIFY = 2,
    ENTRY_REMOVE = 3,
};

enum entry_change_cause {
    ENTRY_BY_CLIENT = 1,
    ENTRY_BY_TTL = 2,
    ENTRY_BY_REPLICATION = 3, /* a write from another region */
};

struct entry_change {
    uint32_t number; /* of the mutation, from 0 */
    enum entry_change_kind kind;
    enum entry_change_cause cause;
    struct tc_slice old_image;      /* empty for an insert, or if no capture wants it */
    bool shares_old_item;           /* old_image is entry_write.old_item, and is stored only once */
    struct entry_mutation mutation; /* set by entry_change_next; ignored when encoding */
};

struct entry_change_iter {
    const struct entry_write *write;
    struct tc_reader rest;
    struct entry_iter mutations;
};

/* Append one change to the list that becomes entry_write.changes. */
void entry_change_encode(const struct entry_change *c, struct tc_buf *list);
/* Iterate over the changes of a write whose mutations are valid. entry_change_next returns false at
 * the end. It also does so, and fails it->rest, at an invalid change, which entry_write_decode
 * rules out. */
struct entry_change_iter entry_change_iter(const struct entry_write *w);
bool entry_change_next(struct entry_change_iter *it, struct entry_change *ret_change);

#endif
