tc_library(jobs_bulk LINK restore_writer transfer schema core_expr core_json daemon daemon_rpc rpc proto base)
