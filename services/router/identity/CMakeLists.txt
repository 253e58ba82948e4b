tc_library(router_identity LINK router_api router_audit router_tracer route identity_registry
    identity_mirror identity_sts iam webid daemon rpc)
