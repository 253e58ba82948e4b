/* Creates replicas, several at a time, for the groups that are recorded in the catalog. Each
 * partition of a table needs a file on three disks, and the nodes can create these files
 * concurrently. Blocking and single-threaded. */
#ifndef TC_SERVICES_AUTOADMIN_SHELL_CREATE_H
#define TC_SERVICES_AUTOADMIN_SHELL_CREATE_H

#include "../observe/shell_observe.h"

enum {
    SHELL_CREATES_MAX = 9, /* requests in flight */
};

/* Execute actions[0..count), which must all be PLAN_CREATE_REPLICA. ret_errs[i] is the result of
 * actions[i]. TC_ESTALE means that the group's catalog record no longer exists, so a new plan is
 * needed. */
void shell_create_replicas(struct catalog *system, const struct shell_view *v,
                           const struct plan_action *actions, size_t count, tc_err *ret_errs);
/* Pack a CreateReplica request. `encryption` may be NULL. */
void shell_create_pack(const Tercet__Pb__Partition *p, uint32_t replica_id, const char *table,
                       Tercet__Pb__EncryptionTarget *encryption, struct tc_buf *out);

#endif
