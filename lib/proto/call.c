#include "proto/call.h"

tc_err proto_call(struct proto_target to, const char *method, const ProtobufCMessage *request,
                  struct tc_buf *ret_reply) {
    struct tc_buf packed = {0}, discarded = {0};
    if (to.addr == NULL)
        return TC_EUNAVAILABLE;
    if (request)
        proto_append(&packed, request);
    const tc_err err = to.call(to.user, to.addr, method, tc_buf_slice(&packed), to.deadline_ms,
                               ret_reply ? ret_reply : &discarded);
    tc_buf_deinit(&packed);
    tc_buf_deinit(&discarded);
    return err;
}
