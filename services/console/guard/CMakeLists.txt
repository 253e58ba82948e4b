tc_library(console_guard LINK http_server crypto core_json proto base)
