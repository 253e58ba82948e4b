tc_library(console_server LINK console_assets console_cache console_convert console_guard console_views
    apiclient schema)
