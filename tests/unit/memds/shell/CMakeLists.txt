set(memds ${PROJECT_SOURCE_DIR}/services/memds)
tc_test(memds_shell LINK identity_mirror memds_map tracing daemon daemon_rpc rpc env_posix engine_addrbook core_clocks LABELS daemon
    SOURCES ${memds}/shell_node.c ${memds}/shell_peer.c ${memds}/shell_serve.c
        ${memds}/shell_addresses.c ${memds}/shell_clock.c ${memds}/shell_identities.c)
