file(GLOB history CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/services/autoadmin/heat/history*.c)
tc_test(autoadmin_heat LINK core_heat proto base SOURCES ${history})
target_include_directories(test_autoadmin_heat PRIVATE ${PROJECT_SOURCE_DIR}/services)
