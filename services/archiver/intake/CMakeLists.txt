tc_library(archiver_intake LINK engine_archive objstore_encrypted objstore core_paxos base)
target_include_directories(archiver_intake PUBLIC ${PROJECT_SOURCE_DIR}/services)
