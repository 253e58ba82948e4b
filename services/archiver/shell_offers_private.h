/* Functions shared by the shell_offers*.c files. All of them run on the worker thread. */
#ifndef TC_SERVICES_ARCHIVER_SHELL_OFFERS_PRIVATE_H
#define TC_SERVICES_ARCHIVER_SHELL_OFFERS_PRIVATE_H

#include "archiver/shell_offers.h"
#include "proto/archive.pb-c.h"
#include "proto/common.pb-c.h"

/* Check the intake's invariants after a step. Only TC_VERIFY builds and the simulator do so. */
static inline void offers__check_invariants(const struct offers *o) {
#if defined(TC_VERIFY) && TC_VERIFY
    ARCHIVE_ASSERT_VALID(intake_violation(o->intake));
#else
    (void)o;
#endif
}

/* ---- shell_offers_wire.c */

/* Convert an offer and pass it to the intake.
 *   Errors   those of intake_handle_offer; TC_EINVAL  an entry has an invalid type or flags */
TC_MUST_USE tc_err offers__submit(struct offers *o, const Tercet__Pb__SegmentOffer *m,
                                  struct intake_reply *ret_reply);
void offers__respond(struct rpc_conn *conn, uint64_t id, const struct intake_reply *r);
/* Respond with as many of the encoded entries as fit into one page. */
void offers__respond_page(struct rpc_conn *conn, uint64_t id, struct tc_slice entries);
/* Respond to a read that cannot be served. The node shows the reason in its status. */
void offers__respond_no_entries(struct rpc_conn *conn, uint64_t id,
                                const Tercet__Pb__SegmentOffer *m, const char *why);

/* ---- shell_offers.c */

void offers__respond_ok(struct offers *o, struct rpc_conn *conn, uint64_t id, uint64_t group_id,
                        const struct intake_reply *r);
/* Respond to an offer that failed. `last` is the index of the last log entry in the offer, or 0 if
 * the offer had no entries. */
void offers__respond_failed(struct offers *o, struct rpc_conn *conn, uint64_t id, uint64_t group_id,
                            uint64_t last, tc_err err);

/* ---- shell_offers_deferred.c */

void offers__defer(struct offers *o, struct rpc_conn *conn, uint64_t id,
                   const Tercet__Pb__SegmentOffer *m);
/* If the next bundle is due, store it and send the deferred responses. */
void offers__flush_due(struct offers *o);
/* Store the next bundle and send the deferred responses, even if they are not due yet. */
void offers__flush_all(struct offers *o);
/* Run maintenance steps if they are due. Return the time at which to call again. */
uint64_t offers__maintain(struct offers *o, uint64_t now_ns);

/* ---- shell_offers_late.c */

/* Mark the group as late because a valid offer failed. `last` is as in offers__respond_failed. */
void offers__mark_late(struct offers *o, uint64_t group_id, uint64_t last, tc_err err);
/* Mark the group as late because the intake rejected its log, as reply `r` reports. The group stays
 * late until the last entry of its archived log changes. */
void offers__mark_rejected(struct offers *o, uint64_t group_id, const struct intake_reply *r);
/* Record a successful offer. The group is no longer late if the reply shows that it caught up. */
void offers__note_success(struct offers *o, uint64_t group_id, const struct intake_reply *r);
struct offers_late_sum {
    size_t groups;
    uint64_t ns; /* the longest time for which a group has been late */
};
/* Summarize the late groups, forget those that no longer send offers, and log any change. */
struct offers_late_sum offers__sum_late(struct offers *o);
void offers__forget_late(struct offers *o);

/* ---- shell_offers_status.c */

void offers__report_metrics(struct offers *o);
/* Rebuild the status page, at most once a second unless `immediately` is set. */
void offers__refresh_status(struct offers *o, uint64_t now_ns, bool immediately);

#endif
