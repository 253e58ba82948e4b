# The store simulator: the production store with simulated disks, network and clocks.
# tercet-sim-store_mutant links the same simulator with an engine built with TC_MUTANTS
# (base/mutant.h; see mutants.txt). Neither program is installed.
file(GLOB sim_store_sources CONFIGURE_DEPENDS check/*.c control/*.c faults/*.c node/*.c workload/*.c)
file(GLOB engine_sources CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/lib/engine/store/*.c
    ${PROJECT_SOURCE_DIR}/lib/engine/store/*/*.c ${PROJECT_SOURCE_DIR}/lib/core/txn/recovery.c
    ${PROJECT_SOURCE_DIR}/lib/engine/lsm/*.c
    ${PROJECT_SOURCE_DIR}/lib/engine/btree/*.c ${PROJECT_SOURCE_DIR}/lib/engine/wal/*.c)
set(sim_store_links sim_kit engine_reference env_sim)
set(store_links proto engine_system engine_addrbook engine_lsm engine_vector engine_wal core_heal core_heat core_fair core_turns core_paxos core_quorum core_expr
    engine_archive core_global core_stream core_txn core_index core_item core_key core_bucket core_disk core_clocks core_entry crypto base)

add_library(engine_mutants STATIC ${engine_sources})
target_compile_options(engine_mutants PRIVATE ${TC_WARNINGS})
target_compile_definitions(engine_mutants PRIVATE _GNU_SOURCE PUBLIC TC_MUTANTS)
target_link_libraries(engine_mutants PUBLIC proto engine_system engine_vector engine_addrbook core_heal core_heat core_fair core_turns core_paxos core_quorum core_expr
    engine_archive core_global core_stream core_txn core_index core_item core_json core_key core_bucket core_disk core_clocks core_entry crypto base)

tc_library(sim_store SOURCES ${sim_store_sources} LINK ${sim_store_links} ${store_links})

set(engine engine_store)
set(engine_mutant engine_mutants)
foreach(flavor "" "_mutant")
    set(target tercet-sim-store${flavor})
    add_executable(${target} ${CMAKE_CURRENT_SOURCE_DIR}/tool/main.c)
    target_compile_options(${target} PRIVATE ${TC_WARNINGS})
    target_compile_definitions(${target} PRIVATE _GNU_SOURCE)
    target_link_libraries(${target} PRIVATE sim_store ${engine${flavor}} ${store_links}
        ${sim_store_links})
    set_target_properties(${target} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/bin)
endforeach()
