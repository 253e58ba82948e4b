tc_library(console_guard LINK http_server crypto sigv4 core_json proto base)
