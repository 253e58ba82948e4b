file(GLOB model CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/services/autoadmin/model/*.c)
tc_test(autoadmin_model LINK core_plan engine_system proto base SOURCES ${model})
