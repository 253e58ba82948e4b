/* What a view is given. A view is a read-only JSON report, served at GET /api/views/NAME.
 *
 * To add one, define `tc_err view_NAME(struct view *v)` in this directory and add a row to list.h.
 * The function writes one document with cluster/emit/emit.h and returns TC_OK, or returns an error,
 * which discards its output. It is called only for a user who has the row's permission.
 *
 * Views run concurrently on worker threads and may block. Their output is cached by query string
 * and the `shows_` flags and is shared between users, so a view is not told who the caller is. */
#ifndef TC_CONSOLE_VIEWS_VIEW_H
#define TC_CONSOLE_VIEWS_VIEW_H

#include "cluster/catalog/catalog.h"
#include "cluster/emit/emit.h"
#include "cluster/status/deployment.h"
#include "cluster/status/roster.h"
#include "iam/form.h"

/* Everything is valid until the view returns. */
struct view {
    struct tc_arena *arena; /* has no limit */
    struct form query;      /* read it with form_get or view_number */
    const char *table;      /* for VIEW_TABLE and VIEW_TABLE_KEYS; the table may not exist */
    bool shows_keys;        /* for VIEW_TABLE_KEYS: the caller may scan the whole table */
    bool shows_all_tables;  /* if false, the output must not name or describe any but `table` */

    struct rpc *rpc;
    struct roster *roster;
    struct catalog *catalog; /* belongs to this thread */
    const struct deployment *deployment;
    const char *cluster;
    const char *region;
    bool local;                    /* the cluster was started by `tercet local` */
    const char *tls_cert, *tls_ca; /* the console's files; empty without TLS */

    struct cache *cache;       /* private */
    struct cache_holds *holds; /* private */
    struct tc_buf problem;     /* private */
};

/* Set the message for the user and return `err`. TC_EINVAL becomes status 400, TC_ENOTFOUND 404 and
 * any other error 503. Without this call, the message is derived from the error. */
TC_MUST_USE tc_err view_fail(struct view *v, tc_err err, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* Read a decimal query parameter in [min, max]. If it is absent, *value keeps its value.
 *   Errors   TC_EINVAL, with the message set */
TC_MUST_USE tc_err view_number(struct view *v, const char *name, uint64_t min, uint64_t max,
                               uint64_t *value);

/* A value that is expensive to load and that several views or queries need, such as the list of
 * all tables. Declare it `static const`; its address identifies it. */
struct view_shared {
    uint64_t age_ms_max;
    /* Allocate the value in v->arena. `v` has no query and no table. */
    tc_err (*load)(struct view *v, const void **ret_value);
};

/* Return the value, loading it if it is too old. Concurrent callers share one load. The value is
 * immutable and stays valid until the view returns. Errors: those of `load` */
TC_MUST_USE tc_err view_share(struct view *v, const struct view_shared *shared,
                              const void **ret_value);

#endif
