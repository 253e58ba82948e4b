/* In test mode, a table operation responds only when its work is done. The router asks autoadmin to
 * do that work at once, and to report when the table is at rest (shell_settle.h there). */
#ifndef TC_ROUTER_EXEC_AWAIT_H
#define TC_ROUTER_EXEC_AWAIT_H

#include "proto/recovery.pb-c.h"
#include "router/exec/exec_private.h"

enum {
    EXEC_AWAIT_MS = 50000, /* below the SDKs' usual read timeout of a minute */
};

/* Wait until the table whose record `d` has just been written is at rest, and then call `then`.
 * `d`, whose fields are on the heap, is overwritten with each newer record. It stays as it is once
 * the table is gone. After EXEC_AWAIT_MS, an error or the router's stop, `then` gets a record that
 * is still in a transient state, as a client of DynamoDB would. Outside test mode, `then` is called
 * at once. */
void exec__await_table(struct exec_op *op, Tercet__Pb__TableDescriptor *d,
                       void (*then)(struct exec_op *op));
/* In test mode, bring the item counts of the table and its indexes up to date before calling
 * `then`. `d` must stay valid until then. */
void exec__await_count(struct exec_op *op, const Tercet__Pb__TableDescriptor *d,
                       void (*then)(struct exec_op *op));
/* In test mode, wait likewise until a new backup is no longer CREATING. `r` must live as long as
 * the request. Overwrites op->substep. */
typedef void exec_backup_done(struct exec_op *op, const Tercet__Pb__BackupRecord *r,
                              struct tc_slice id);
void exec__await_backup(struct exec_op *op, const Tercet__Pb__BackupRecord *r, struct tc_slice id,
                        exec_backup_done *then);

#endif
