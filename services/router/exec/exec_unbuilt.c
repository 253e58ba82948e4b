/* Unimplemented operations. */
#include "router/exec/exec_private.h"

#include "router/api/api_unbuilt.h"

void exec__unbuilt(struct exec_op *op) {
    exec__op_deinit(op);
    api_unbuilt_respond(op->req);
}
