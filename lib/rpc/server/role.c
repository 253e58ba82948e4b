#include "rpc/server/server_private.h"

#include "proto/common.pb-c.h"
#include "proto/methods.h"

#include <grpc/grpc_security.h>

static enum rpc_role role_of_name(struct tc_slice name) {
    if (!tc_slice_has_prefix(name, TC_SLICE_LIT(RPC_ROLE_PREFIX)))
        return RPC_ROLE_UNRESTRICTED;
    return tc_slice_eq(name, TC_SLICE_LIT(RPC_ROLE_PREFIX "router")) ? RPC_ROLE_ROUTER
                                                                     : RPC_ROLE_MONITOR;
}

enum rpc_role rpc__role_of(grpc_call *call) {
    enum rpc_role role = RPC_ROLE_UNRESTRICTED;
    grpc_auth_context *context = grpc_call_auth_context(call);
    if (context == NULL)
        return role;
    grpc_auth_property_iterator names =
        grpc_auth_context_find_properties_by_name(context, GRPC_X509_SAN_PROPERTY_NAME);
    for (const grpc_auth_property *p; (p = grpc_auth_property_iterator_next(&names)) != NULL;) {
        enum rpc_role named = role_of_name(tc_slice(p->value, p->value_length));
        role = named > role ? named : role;
    }
    grpc_auth_context_release(context);
    return role;
}

static bool is_router_method(const char *method) {
    return strcmp(method, RPC_STREAM_OPEN) == 0 || strcmp(method, RPC_IDENTITIES_EXCHANGE) == 0 ||
           tc_slice_has_prefix(tc_slice_str(method), TC_SLICE_LIT(RPC_STREAMS_PREFIX));
}

bool rpc__role_may_call(enum rpc_role role, const char *method) {
    return role == RPC_ROLE_UNRESTRICTED || strcmp(method, RPC_DAEMON_HEALTH) == 0 ||
           strcmp(method, RPC_SCRUBBER_REPORT_AVAILABILITY) == 0 ||
           strcmp(method, RPC_REPLICATOR_CALL) == 0 || /* its handler checks the role */
           (role == RPC_ROLE_ROUTER && is_router_method(method));
}

bool rpc__role_may_send(enum rpc_role role, uint32_t kind) {
    switch (kind) {
    case TERCET__PB__FRAME_KIND__FRAME_ITEM:
    case TERCET__PB__FRAME_KIND__FRAME_RANGE:
    case TERCET__PB__FRAME_KIND__FRAME_TXN:
    case TERCET__PB__FRAME_KIND__FRAME_LOOKUP:
    case TERCET__PB__FRAME_KIND__FRAME_TOPUP:
        return role <= RPC_ROLE_ROUTER;
    default:
        return role == RPC_ROLE_UNRESTRICTED;
    }
}
