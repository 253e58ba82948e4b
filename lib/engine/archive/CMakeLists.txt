tc_library(engine_archive LINK objstore core_entry core_paxos base zstd)
