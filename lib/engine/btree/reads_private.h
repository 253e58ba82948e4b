/* Private types of deferred reads (reads.h), shared by reads.c and queue.c. */
#ifndef TC_ENGINE_BTREE_READS_PRIVATE_H
#define TC_ENGINE_BTREE_READS_PRIVATE_H

#include "engine/btree/btree_private.h"

enum btree_read_state {
    BTREE_READ_QUEUED,
    BTREE_READ_RUNNING,
    BTREE_READ_ENDED,
};

/* A read can be found in its tree's `reads` while it is queued or running, and after a failure. A
 * reload stays there too, which keeps the tree loaded for its waiters. A read
 * is freed when it is not running and no waiter refers to it. */
struct btree_read {
    struct btree_pool *pool;
    struct btree *tree; /* must not be used once the read has ended and is not listed */
    struct btree_target target;
    enum btree_read_state state;
    bool listed;
    struct btree_share *share; /* until the read ends */
    struct tc_list queue_link;
    struct tc_list waits;

    /* While the read is running, these belong to the reader thread. */
    struct tc_file *file;
    struct btree_form form;
    struct btree_frame *frame; /* afterwards the pinned page, or NULL */
    struct btree_image image;  /* for a reload */
    tc_err err;
    const char *what;
};

/* queue.c */
/* Return true if the share has room for a read that nobody waits for. */
bool btree__queue_has_room(const struct btree_pool *p, uint64_t share);
void btree__queue_add(struct btree_read *r, uint64_t share, bool urgent);
/* Move a queued read to the urgent queue of its share. */
void btree__queue_promote(struct btree_read *r);
/* Remove the read whose turn it is from its queue and count it as running, or return NULL. */
struct btree_read *btree__queue_next(struct btree_pool *p);
/* End a queued read that nobody waits for, if its share has no room for such reads. */
void btree__queue_trim(struct btree_read *r);
/* Remove a queued or running read from its share. */
void btree__queue_leave(struct btree_read *r);

#endif
