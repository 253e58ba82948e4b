tc_library(emit LINK core_json base m)
