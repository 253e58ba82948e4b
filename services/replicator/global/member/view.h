/* A view is this region's state together with one response from each other member. These pure
 * functions implement the agreement on configurations
 * (docs/internals/protocols/global.md#membership). */
#ifndef TC_REPLICATOR_GLOBAL_MEMBER_VIEW_H
#define TC_REPLICATOR_GLOBAL_MEMBER_VIEW_H

#include "replicator/global/member/config.h"

enum global_answer {
    GLOBAL_UNREACHABLE,
    GLOBAL_BEHIND,  /* its configuration does not have this region yet */
    GLOBAL_REFUSES, /* it is invited, but cannot create its replica */
    GLOBAL_GONE,
    GLOBAL_ANSWERED,
};

struct global_seen {
    uint32_t member;
    enum global_answer answer;
    const char *problem;                    /* UNREACHABLE, REFUSES */
    const Tercet__Pb__MemberStatus *status; /* ANSWERED; its state and progress are valid */
};

struct global_view {
    Tercet__Pb__GlobalState *state;
    struct global_seen seen[SCHEMA_MEMBERS_MAX];
    size_t count;
};

/* Record a member's response to RegionSync, and adopt its configuration and removals. If the call
 * failed, `reply` is NULL and `problem` is the cause. Both must outlive the view. */
void global_view_add(struct global_view *v, const Tercet__Pb__GlobalMember *m,
                     const Tercet__Pb__RegionReply *reply, const char *problem,
                     struct tc_arena *arena);
/* Update state->peers from the responses. */
void global_view_note_peers(struct global_view *v, struct tc_arena *arena);

/* These return NULL if there is no such response, or if the member was removed. */
const struct global_seen *global_view_find(const struct global_view *v, uint32_t member);
const Tercet__Pb__MemberStatus *global_view_status(const struct global_view *v, uint32_t member);
/* Return the first remaining member that gave this answer, or NULL. */
const struct global_seen *global_view_first(const struct global_view *v, enum global_answer answer);

/* Return true if all remaining members have this configuration's number and these removals. */
bool global_view_is_agreed(const struct global_view *v);
/* Return true if a member has another incarnation than in the configuration, or was removed. */
bool global_view_needs_epoch(const struct global_view *v);
/* Return the configuration that the sequencer may issue once the view is agreed. It starts an epoch
 * if one is needed or requested. */
Tercet__Pb__GlobalConfig *global_view_next_config(const struct global_view *v, bool new_epoch,
                                                  uint64_t nonce, struct tc_arena *arena);

#endif
