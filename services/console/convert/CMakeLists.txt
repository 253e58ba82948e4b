tc_library(console_convert LINK transfer core_partiql core_json base)
