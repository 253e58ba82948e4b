/* SSESpecification. A cluster encrypts either all tables or none, so a request is only checked
 * against what the cluster does, and then recorded (schema/kms_key.h). */
#ifndef TC_ROUTER_EXEC_ENCRYPTION_H
#define TC_ROUTER_EXEC_ENCRYPTION_H

#include "router/exec/tables/exec_table.h"

/* Call `then`, unless `sse` enables encryption and the cluster does not encrypt. In that case,
 * respond with an error. `sse` may be NULL. */
void exec__require_encryption(struct exec_op *op, const struct api_sse_specification *sse,
                              void (*then)(struct exec_op *op));
/* Apply `sse`, which may be NULL, to a new table. */
enum api_error exec__start_encryption(const struct exec_settings *c,
                                      const struct api_sse_specification *sse,
                                      Tercet__Pb__TableDescriptor *d);
enum api_error exec__change_encryption(const struct exec_settings *c,
                                       const struct api_sse_specification *sse,
                                       Tercet__Pb__TableDescriptor *d);
/* Give a restored table the setting of its source. */
void exec__inherit_encryption(const struct exec_settings *c,
                              const Tercet__Pb__TableDescriptor *from,
                              Tercet__Pb__TableDescriptor *d);

#endif
