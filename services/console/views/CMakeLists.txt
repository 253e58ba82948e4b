tc_library(console_views LINK console_cache status admin catalog schema traffic tracing iam emit daemon
    daemon_rpc)
