file(GLOB parts CONFIGURE_DEPENDS member/*.c round/*.c serve/*.c)
tc_library(global SOURCES ${parts} LINK global_link schema engine_system core_global core_membership proto base)
