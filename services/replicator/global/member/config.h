/* Pure functions that validate and build the configurations of a global table. */
#ifndef TC_REPLICATOR_GLOBAL_MEMBER_CONFIG_H
#define TC_REPLICATOR_GLOBAL_MEMBER_CONFIG_H

#include "proto/arena.h"
#include "proto/region.pb-c.h"
#include "schema/members.h"

#define GLOBAL_STAGE(name)     TERCET__PB__GLOBAL_STAGE__STAGE_##name
#define GLOBAL_DEPARTURE(name) TERCET__PB__GLOBAL_DEPARTURE__DEPARTURE_##name
#define GLOBAL_FAULT(name)     TERCET__PB__REGION_FAULT__REGION_##name
#define GLOBAL_CHANGE(name)    TERCET__PB__REGION_CHANGE_KIND__REGION_##name

enum {
    GLOBAL_MEMBER_NUMBER_MAX = 10000, /* bounds the set of removed members */
};

/* Return true if clients could create a table with this name. */
bool global_table_name_is_valid(const char *name);
/* These accept NULL, and whatever a peer or a damaged record may hold. */
bool global_config_is_valid(const Tercet__Pb__GlobalConfig *c);
bool global_state_is_valid(const Tercet__Pb__GlobalState *g);

/* Return the member with this number even if it was removed, or NULL. */
Tercet__Pb__GlobalMember *global_config_member(const Tercet__Pb__GlobalConfig *c, uint32_t number);
/* Append a member that the first one invites, and return it. */
Tercet__Pb__GlobalMember *global_config_invite(Tercet__Pb__GlobalConfig *c, const char *region,
                                               struct tc_arena *arena);

void global_state_remove(Tercet__Pb__GlobalState *g, uint32_t number, struct tc_arena *arena);
/* Return the remaining member with the lowest number, or NULL. */
const Tercet__Pb__GlobalMember *global_state_sequencer(const Tercet__Pb__GlobalState *g);
/* Return true if this region was removed, or if all others were. */
bool global_state_is_alone(const Tercet__Pb__GlobalState *g);
/* Return whether another sequencer has assigned this region's number in `c`. */
bool global_state_is_rival(const Tercet__Pb__GlobalState *g, const Tercet__Pb__GlobalConfig *c);
/* Return true if the current epoch was started for this incarnation of the replica. */
bool global_state_is_in_epoch(const Tercet__Pb__GlobalState *g);
/* Return true if the replica sends and accepts the rows of the current epoch. */
bool global_state_replicates(const Tercet__Pb__GlobalState *g);
/* Forget the other members, and begin to make the table regional. */
void global_state_dissolve(Tercet__Pb__GlobalState *g);

#endif
