file(GLOB actions CONFIGURE_DEPENDS actions/*.c)
tc_library(iam SOURCES ${actions} LINK core_policy core_json crypto proto base)
