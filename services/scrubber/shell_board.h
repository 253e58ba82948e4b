/* The result board: the latest scrub results of every group and the job in progress, as shown by
 * the status page and the Last RPC.
 *
 * Threads: every function may be called from any thread. Memory: two results per group, the last
 * quick one and the last deep one.
 */
#ifndef TC_SERVICES_SCRUBBER_SHELL_BOARD_H
#define TC_SERVICES_SCRUBBER_SHELL_BOARD_H

#include "scrub/run/run.h"
#include "scrubber/metrics.h"

struct board;

struct board *board_new(struct scrubber_metrics *metrics);
void board_free(struct board *b);
/* Take ownership of a result. It stays on the board until the group's next result. */
void board_post_take(struct board *b, Tercet__Pb__ScrubGroup *g, enum scrub_depth depth);
/* If the group needs no quick scrub because its last result is still valid, keep that result and
 * return true. A result is valid if it was clean, is younger than age_max_ms, and was taken at log
 * index `index`. The caller passes the index at which the group's log now ends, as returned by
 * scrub_nodes_idle_index. */
bool board_keep(struct board *b, uint64_t group_id, uint64_t index, uint64_t now_ms,
                uint64_t age_max_ms);
/* Keep the last results of a group that this scrub run skips. */
void board_keep_skipped(struct board *b, uint64_t group_id);
/* Drop the results of a group at the end of this run, because another scrubber has the group. */
void board_release(struct board *b, uint64_t group_id);
/* Set the number of scrubbers that share the work. */
void board_scrubbers(struct board *b, size_t count);
/* Set how many groups are waiting for a deep scrub, and since when the first has been waiting. */
void board_due(struct board *b, size_t count, uint64_t since_ms);
uint64_t board_overdue_ms(struct board *b, uint64_t now_ms);
/* Return how long there have been groups that could not be compared with other regions. `now_ns` is
 * from daemon_now_ns. */
uint64_t board_not_compared_ns(struct board *b, uint64_t now_ns);
/* Set the problem that affects scrub runs as a whole. An empty text clears it. */
void board_problem(struct board *b, struct tc_slice text);
/* Start a run over all groups, and return a sequence number to pass to board_run_end. A sequence
 * number is used because the wall clock may jump. */
uint64_t board_run_begin(struct board *b);
/* End a run, and drop the groups that were neither scrubbed nor kept since the board_run_begin call
 * that returned `mark`. If a node did not respond, pass 0 so that nothing is dropped, because the
 * unseen groups may still exist. */
void board_run_end(struct board *b, enum scrub_depth depth, uint64_t mark);
/* Set the restore, backup, export or import job in progress. A `kind` of "" means none. */
void board_job(struct board *b, const char *kind, const char *table, uint64_t now_ms);
/* Append a packed ScrubRunReply with the last results of group_id (0: all groups). */
void board_pack(struct board *b, uint64_t group_id, struct tc_buf *ret_reply);
/* Append the status page. It lists a limited number of clean results, and all others. */
void board_json(struct board *b, struct tc_buf *ret_json);

#endif
