/* A snapshot of a cluster for one command: node reports, groups and system records. */
#ifndef TC_CLI_COMMON_VIEW_H
#define TC_CLI_COMMON_VIEW_H

#include "cluster/admin/records.h"

struct view {
    struct cluster *cluster;
    struct groups groups;
    struct records records;
    bool all_responded; /* every storage node sent its report */
};

/* Request the node reports and read the system tables. Call view_close even after an error. After
 * an error, `groups` is still valid, but `records` may be incomplete.
 * Errors: those of records_open. */
TC_MUST_USE tc_err view_open(struct view *v, struct cluster *c);
/* Like view_open, but explain a failure on standard error and return false. */
bool view_open_or_report(struct view *v, struct cluster *c);
void view_close(struct view *v);

/* Explain on standard error why the group is unavailable, and what to do. */
void report_group_down(const struct cluster *c, const struct groups *g, uint64_t group_id);

#endif
