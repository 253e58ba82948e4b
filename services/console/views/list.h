/* The list of views. Each row is X(name, permission, milliseconds for which output is reused). */
#ifndef TC_CONSOLE_VIEWS_LIST_H
#define TC_CONSOLE_VIEWS_LIST_H

#include "console/views/view.h"

enum view_permission {
    VIEW_CLUSTER,    /* tercet:ViewCluster on "*" */
    VIEW_TABLE,      /* tercet:ViewTable on the table in ?table= */
    VIEW_TABLE_KEYS, /* the same, and `shows_keys` is determined */
};

#define VIEWS_OF_CLUSTER(X)                                                                        \
    X(health, VIEW_CLUSTER, 500)                                                                   \
    X(nodes, VIEW_CLUSTER, 500) X(busiest_tables, VIEW_CLUSTER, 500) X(events, VIEW_CLUSTER, 2000)

#define VIEWS_OF_TABLES(X)                                                                         \
    X(traffic, VIEW_CLUSTER, 2000)                                                                 \
    X(table_traffic, VIEW_TABLE, 2000)                                                             \
    X(backfills, VIEW_TABLE, 1000)                                                                 \
    X(replication, VIEW_TABLE, 2000)

#define VIEWS_OF_HEAT(X) X(heatmap, VIEW_TABLE_KEYS, 1000) X(hot_keys, VIEW_TABLE_KEYS, 2000)

/* Their pages reload them right after a change, which must then be visible. */
#define VIEWS_OF_BACKUPS(X)                                                                        \
    X(backups, VIEW_CLUSTER, 0)                                                                    \
    X(recovery_windows, VIEW_CLUSTER, 0)                                                           \
    X(jobs, VIEW_CLUSTER, 0)                                                                       \
    X(table_recovery_window, VIEW_TABLE, 0)                                                        \
    X(table_jobs, VIEW_TABLE, 0)

#define VIEWS_OF_REQUESTS(X) X(requests, VIEW_CLUSTER, 1000)

#define VIEWS(X)                                                                                   \
    VIEWS_OF_CLUSTER(X) VIEWS_OF_TABLES(X) VIEWS_OF_HEAT(X) VIEWS_OF_BACKUPS(X) VIEWS_OF_REQUESTS(X)

#define VIEW_DECLARE(name, permission, cache_ms) TC_MUST_USE tc_err view_##name(struct view *v);
VIEWS(VIEW_DECLARE)

#endif
