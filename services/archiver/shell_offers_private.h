/* Shared by the files of shell_offers. On the worker's thread. */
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

/* Give an offer to the intake.
 *   Errors   those of intake_take; TC_EINVAL  an entry cannot be one */
TC_MUST_USE tc_err offers__take(struct offers *o, const Tercet__Pb__SegmentOffer *m,
                                struct intake_reply *ret_reply);
void offers__answer(struct rpc_conn *conn, uint64_t id, const struct intake_reply *r);
/* Encoded entries, as many as go into one page. */
void offers__answer_page(struct rpc_conn *conn, uint64_t id, struct tc_slice entries);
/* What the archive cannot give is an answer in words, for the node's status to tell. */
void offers__answer_nothing(struct rpc_conn *conn, uint64_t id, const Tercet__Pb__SegmentOffer *m,
                            const char *why);

/* ---- shell_offers.c */

void offers__answer_ok(struct offers *o, struct rpc_conn *conn, uint64_t id, uint64_t group_id,
                       const struct intake_reply *r);
/* last: of the entries that were offered; 0: it was a question. */
void offers__answer_failed(struct offers *o, struct rpc_conn *conn, uint64_t id, uint64_t group_id,
                           uint64_t last, tc_err err);

/* ---- shell_offers_later.c */

void offers__later(struct offers *o, struct rpc_conn *conn, uint64_t id,
                   const Tercet__Pb__SegmentOffer *m);
/* Store what was collected and answer, if it is time. */
void offers__flush_due(struct offers *o);
/* ... in any case. */
void offers__flush_all(struct offers *o);
/* Some of what has time, now and then. Returns when to be called again. */
uint64_t offers__tend(struct offers *o, uint64_t now_ns);

/* ---- shell_offers_late.c */

/* An offer of the group, up to last (0: a question), failed, and not by its own fault. */
void offers__late(struct offers *o, uint64_t group_id, uint64_t last, tc_err err);
/* The reply has a rejection: the group is late until its archive's end changes. */
void offers__rejected(struct offers *o, uint64_t group_id, const struct intake_reply *r);
/* An offer of the group succeeded with this reply. */
void offers__in_time(struct offers *o, uint64_t group_id, const struct intake_reply *r);
struct offers_late_sum {
    size_t groups;
    uint64_t ns; /* the longest has been late for so long */
};
/* Forgets groups that are not heard of any more; logs what is new. */
struct offers_late_sum offers__sum_late(struct offers *o);
void offers__forget_late(struct offers *o);

/* ---- shell_offers_status.c */

void offers__report_metrics(struct offers *o);
/* Once a second; at once: the next one who asks must see it. */
void offers__renew_status(struct offers *o, uint64_t now_ns, bool at_once);

#endif
