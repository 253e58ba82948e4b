tc_library(restore_writer LINK scrub_run core_bucket core_item core_key daemon rpc proto base)
