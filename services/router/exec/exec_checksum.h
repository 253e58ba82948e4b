/* Verifies the data of a request from its decoding until its storage requests have checksums, and
 * the data of a response until it is complete (docs/internals/protocols/checksums.md). */
#ifndef TC_ROUTER_EXEC_CHECKSUM_H
#define TC_ROUTER_EXEC_CHECKSUM_H

#include "base/checksum.h"
#include "proto/checksum.h"
#include "router/exec/exec_private.h"

/* Add data that was derived from the input to the request's checksums. It must stay valid and
 * unchanged for as long as exec__checksum_verify_input is called. */
void exec__checksum_input(struct exec_op *op, struct tc_slice bytes);
void exec__checksum_programs(struct exec_op *op, const struct exec_programs *programs);
/* Call this after proto_checksum_set, so that the two checksums overlap. After a mismatch, it
 * responds with an error and returns false. */
bool exec__checksum_verify_input(struct exec_op *op);

/* Mark what is written of the response as finished, and cover it, before waiting for more items. */
void exec__checksum_output(struct exec_op *op);
/* Return true if that part and op->output.source are intact. */
bool exec__checksum_output_is_intact(const struct exec_op *op);

/* Respond with an InternalServerError, which the SDKs retry. */
void exec__checksum_fail(struct exec_op *op);

#endif
