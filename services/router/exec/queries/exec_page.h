/* The state of one page of a Query or Scan. */
#ifndef TC_ROUTER_EXEC_PAGE_H
#define TC_ROUTER_EXEC_PAGE_H

#include "router/exec/indexes/exec_index.h"

enum {
    EXEC_QUERY_CALLS_MIN = 16, /* a slow query may end its page after so many storage calls */
};

struct exec_page {
    const struct exec_index *index; /* NULL when reading the table itself */
    struct tc_buf start;            /* first storage key of the whole range */
    struct tc_buf end;              /* empty: unbounded */
    struct tc_buf after;            /* exclusive start key; empty: none */
    struct tc_buf at;               /* the key that selects the next partition */
    struct tc_buf began;            /* the first value of `at` */
    struct tc_buf last;             /* LastEvaluatedKey as an item, unless `finished` */
    struct tc_buf watched; /* a Query's partition key, for Contributor Insights; else empty */
    bool reverse;
    bool tell_end;       /* omit LastEvaluatedKey if the limit is reached at the last row */
    bool finished;       /* no row of the range follows `last` */
    uint64_t limit_left; /* items; 0: no limit was given */
    bool limited;
    uint64_t bytes; /* evaluated so far */
    uint64_t bytes_max;
    bool is_admitted; /* an earlier range of the same statement passed admission control */
    uint64_t fetch_units;
    uint64_t count;
    uint64_t scanned;
    uint32_t partitions;   /* that have responded */
    bool has_invalid_item; /* in the latest reply */
    unsigned select;
};

/* Replace op->table with the current record if that can be read, and call `next`. */
void exec__refresh_table(struct exec_op *op, void (*next)(struct exec_op *op));
/* Call `next` once op->table is recent enough to tell whether the request's index is readable. */
void exec__refresh_for_index(struct exec_op *op, void (*next)(struct exec_op *op));
/* Allocate a page and make it the op's state, in place of any previous page. */
struct exec_page *exec__page_new(struct exec_op *op);
/* Convert ExclusiveStartKey to a storage key. On error, returns false and sets op->diag. */
bool exec__page_set_start(struct exec_op *op);
/* Limit the page to the rows from the start of `from` to the end of `to`. Returns false and sets
 * op->diag if the start key is outside. */
bool exec__page_set_range(struct exec_op *op, const struct expr_key_range *from,
                          const struct expr_key_range *to);
/* Return true if this is a Query of a table, and no key of its range can follow the storage key.
 * Such a key is neither a LastEvaluatedKey nor a valid ExclusiveStartKey. */
bool exec__page_is_final_key(const struct exec_op *op, struct tc_slice key);
bool exec__page_is_full(const struct exec_page *p);
/* Return true if half of the request's time has passed. */
bool exec__page_is_late(const struct exec_op *op);
/* Read the page and respond. The caller has set the range. */
void exec__page_run(struct exec_op *op);
/* Find a valid ExclusiveStartKey whose storage key is strictly between `after` and `before`, and
 * close to `before`. `index` is NULL for the table itself. Return false, with ret_key empty, if
 * none was found. That is likely only for less than a thousandth of the hash space. */
bool exec__key_between(const Tercet__Pb__TableDescriptor *d, const struct exec_index *index,
                       struct tc_slice after, struct tc_slice before, struct tc_buf *ret_key);
/* Set p->last to a valid ExclusiveStartKey derived from `passed`, a storage key of any kind. Return
 * false, with p->last empty, unless that key is after p->began and not beyond p->at. */
bool exec__key_from_passed(const Tercet__Pb__TableDescriptor *d, struct exec_page *p,
                           struct tc_slice passed);

#endif
