file(GLOB subdirectory_sources CONFIGURE_DEPENDS */*.c)
tc_library(core_paxos LINK core_support core_quorum base SOURCES ${subdirectory_sources})
