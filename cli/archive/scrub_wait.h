/* Run a scrub, and print its progress and advice about its results on standard error. */
#ifndef TC_CLI_ARCHIVE_SCRUB_WAIT_H
#define TC_CLI_ARCHIVE_SCRUB_WAIT_H

#include "cluster/admin/cluster.h"
#include "cluster/status/deployment.h"
#include "proto/scrubber.pb-c.h"

/* Scrub one group, or all groups if `group_id` is 0, and append the encoded response.
 * Errors: those of the RPC. */
TC_MUST_USE tc_err scrub_wait(const struct cluster *c, uint64_t group_id,
                              struct tc_buf *ret_response);
/* Print what to do about damage and about checks that did not run. */
void scrub_advise(const Tercet__Pb__ScrubRunReply *r);

/* Limits progress output: a line is printed only when the scrub starts waiting for something new,
 * or when enough time has passed since the last line. */
struct scrub_reporter {
    uint64_t reported_ms; /* time of the last line, by the caller's clock; 0: none yet */
    uint64_t group_id;    /* the group in the last line */
    uint64_t wait_max_ms; /* the limit of the wait in the last line, or 0 */
};
/* Append a progress line if one is due. */
void scrub_report(struct scrub_reporter *t, const Tercet__Pb__ScrubProgressReply *p,
                  uint64_t now_ms, struct tc_buf *out);
/* Append the lines that scrub_advise prints. */
void scrub_advice(const Tercet__Pb__ScrubRunReply *r, const struct deployment *d,
                  struct tc_buf *out);

#endif
