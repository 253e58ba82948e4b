/* The resource policies of tables and streams. router/access enforces them.
 *
 * A policy is stored in the table's record, without white space and with unique ids in place of the
 * ARNs of users and roles. exec_stream_property.h describes the copy of a stream's policy.
 * Policies are not copied to other regions or to restored tables. */
#ifndef TC_ROUTER_EXEC_POLICY_H
#define TC_ROUTER_EXEC_POLICY_H

#include "router/exec/tables/exec_table.h"

/* exec_policy_document.c. The functions that return an error put its message in op->diag. */
/* Call `then` if `document` is absent, or once this router's identities are current, provided that
 * every router enforces policies. Otherwise respond. */
void exec__require_policies(struct exec_op *op, struct tc_slice document,
                            void (*then)(struct exec_op *op));
/* Store in->policy in *stored, a malloc'd field of a record. An equal policy keeps its revision.
 * `d` supplies the tags for the lock-out check, and is NULL if the table no longer exists. */
enum api_error exec__set_policy(struct exec_op *op, const struct api_resource_policy *in,
                                const Tercet__Pb__TableDescriptor *d,
                                Tercet__Pb__ResourcePolicy **stored);
/* Append the document as clients see it. */
enum api_error exec__show_policy(struct exec_op *op, const Tercet__Pb__ResourcePolicy *stored,
                                 struct tc_buf *out);

#endif
