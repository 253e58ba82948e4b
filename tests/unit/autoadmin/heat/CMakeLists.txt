file(GLOB history CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/services/autoadmin/heat/history*.c)
tc_test(autoadmin_heat LINK core_heat proto base SOURCES ${history})
