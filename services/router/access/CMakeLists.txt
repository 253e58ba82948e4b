tc_library(router_access
    LINK router_api router_audit iam schema core_policy core_partiql core_expr core_json core_number proto base)
