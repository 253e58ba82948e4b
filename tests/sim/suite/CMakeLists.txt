# Links a whole cluster into one program. Each simulated process gets its own copy of its daemon's
# objects, in which only main is global and the .bss section is named, so that a restart can zero it.
# The linker redirects calls for threads, time and randomness to this directory (--wrap), which also
# replaces RPC, the HTTP server, the admin endpoint and the file system.
# ThreadSanitizer does not work with fibers.
if(TERCET_FUZZ OR TERCET_SANITIZE MATCHES thread)
    return()
endif()

set(suite_kinds storage 9 memds 3 gac 3 router 4 archiver 3 scrubber 3 autoadmin 3 canary 1 backup 2
    streams 4 replicator 6 trigger 2)
set(suite_objects)
set(suite_externs "")
set(suite_rows "")
if(TERCET_COVERAGE)
    set(suite_script -T ${CMAKE_CURRENT_SOURCE_DIR}/counters.ld)
    set_source_files_properties(tool/main.c PROPERTIES COMPILE_DEFINITIONS SUITE_COVERAGE)
endif()

# Link a program's objects once, and make `count` copies that differ only in two names.
function(suite_images kind count target objects)
    set(whole ${CMAKE_CURRENT_BINARY_DIR}/suite_${kind}.all)
    add_custom_command(OUTPUT ${whole} COMMAND ${CMAKE_LINKER} -r ${suite_script} -o ${whole} ${objects}
        DEPENDS ${target} ${objects} COMMAND_EXPAND_LISTS VERBATIM)
    foreach(slot RANGE 1 ${count})
        set(name suite_${kind}_${slot})
        set(out ${CMAKE_CURRENT_BINARY_DIR}/${name}.o)
        add_custom_command(
            OUTPUT ${out}
            COMMAND ${CMAKE_OBJCOPY} --redefine-sym main=${name} --keep-global-symbol=${name}
                --set-section-flags .bss=alloc,load,contents,data
                --rename-section .bss=${name}_bss,alloc,load,contents,data ${whole} ${out}
            DEPENDS ${whole} VERBATIM)
        list(APPEND suite_objects ${out})
        string(APPEND suite_externs "int ${name}(int argc, char **argv);\n"
            "extern uint8_t __start_${name}_bss[], __stop_${name}_bss[];\n")
        string(APPEND suite_rows
            "    {\"${kind}\", ${name}, __start_${name}_bss, __stop_${name}_bss},\n")
    endforeach()
    set(suite_objects ${suite_objects} PARENT_SCOPE)
    set(suite_externs "${suite_externs}" PARENT_SCOPE)
    set(suite_rows "${suite_rows}" PARENT_SCOPE)
endfunction()

# Compile a daemon again, with its mutants. tc_mutant is always 0 in tercet-sim-suite.
function(suite_shell kind links)
    file(GLOB sources CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/services/${kind}/*.c)
    add_library(suite_${kind}_shell OBJECT ${sources})
    target_compile_definitions(suite_${kind}_shell PRIVATE _GNU_SOURCE TC_MUTANTS)
    target_compile_options(suite_${kind}_shell PRIVATE ${TC_WARNINGS})
    target_link_libraries(suite_${kind}_shell PRIVATE ${links})
endfunction()

set(rest ${suite_kinds})
set(suite_links)
while(rest)
    list(POP_FRONT rest kind count)
    set(target tercet-${kind})
    get_target_property(links ${target} LINK_LIBRARIES)
    list(APPEND suite_links ${links})
    if(kind MATCHES "^(archiver|scrubber|backup|streams)$")
        suite_shell(${kind} "${links}")
        set(target suite_${kind}_shell)
    endif()
    suite_images(${kind} ${count} ${target} $<TARGET_OBJECTS:${target}>)
endwhile()
# The simulated archiver checks its invariants after every step, in every preset.
target_compile_definitions(suite_archiver_shell PRIVATE TC_VERIFY=1)

# The tercet command. The two files that use the real file system are replaced by
# lifetime/tool_restore.c.
suite_images(tool 1 tercet
    "$<FILTER:$<TARGET_OBJECTS:tercet>,EXCLUDE,/restore_(place|state)[.]c[.]o$>")
get_target_property(links tercet LINK_LIBRARIES)
list(APPEND suite_links ${links})
list(REMOVE_DUPLICATES suite_links)

file(CONFIGURE OUTPUT ${CMAKE_CURRENT_BINARY_DIR}/sim/suite/images.h CONTENT
"/* Generated: the daemons' programs, one copy per simulated process. */
#ifndef TC_SIM_SUITE_IMAGES_H
#define TC_SIM_SUITE_IMAGES_H
@suite_externs@
static const struct suite_image suite_images[] = {
@suite_rows@};
#endif
" @ONLY)

file(GLOB suite_sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*.c
    ${CMAKE_CURRENT_SOURCE_DIR}/*/*.c)
set(suite_wraps pthread_create pthread_join pthread_self pthread_setname_np pthread_sigmask
    pthread_mutex_init pthread_mutex_destroy pthread_mutex_lock pthread_mutex_unlock
    pthread_condattr_init pthread_condattr_destroy pthread_condattr_setclock pthread_cond_init
    pthread_cond_destroy pthread_cond_wait pthread_cond_timedwait pthread_cond_signal
    pthread_cond_broadcast clock_gettime time getrandom nanosleep sched_yield gettid _exit alarm daemon_wait
    daemon_log_write daemon_log_text curl_global_init curl_global_cleanup curl_easy_init curl_easy_setopt
    curl_multi_init curl_multi_cleanup curl_multi_setopt curl_multi_add_handle curl_multi_remove_handle
    curl_multi_perform curl_multi_info_read curl_multi_poll curl_multi_wakeup
    curl_easy_reset curl_easy_perform curl_easy_getinfo curl_easy_header curl_easy_cleanup posix_cpu_wait_ns
    store__overload_admits store_end_round quota_share_init transfer_place_dir sched_setscheduler
    store_open rootkey_open rootkey_reopen syscall catalog_write objstore_dir_open s3__exchange cpu_sample_new)
# For flips/inject.c.
list(APPEND suite_wraps tc_checksum_list_add tc_checksum_set_reporter proto_checksum_append
    protobuf_c_message_unpack store__decide store__group_propose entry_write_encode stream__batch_add
    json_add_item json_add_untrusted_item exec__checksum_output)
list(TRANSFORM suite_wraps PREPEND "LINKER:--wrap=")

# Libraries with mutants (base/mutant.h, mutants.txt), for tercet-sim-suite_mutant.
file(GLOB suite_mutant_sources CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/lib/cluster/route/*.c
    ${PROJECT_SOURCE_DIR}/lib/core/txn/coordinator.c ${PROJECT_SOURCE_DIR}/lib/cluster/admit/*.c
    ${PROJECT_SOURCE_DIR}/services/router/exec/*.c ${PROJECT_SOURCE_DIR}/services/router/exec/*/*.c)
add_library(suite_router_mutants STATIC ${suite_mutant_sources})
target_compile_options(suite_router_mutants PRIVATE ${TC_WARNINGS})
target_compile_definitions(suite_router_mutants PRIVATE _GNU_SOURCE TC_MUTANTS)
target_link_libraries(suite_router_mutants PUBLIC router_access cluster_admit engine_system core_expr
    core_key core_item daemon_compute proto base)

# An object library, so that the linker never prefers a file of the ordinary libraries.
file(GLOB suite_archive_sources CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/lib/scrub/*/*.c
    ${PROJECT_SOURCE_DIR}/lib/restore/*/*.c ${PROJECT_SOURCE_DIR}/services/scrubber/*/*.c
    ${PROJECT_SOURCE_DIR}/lib/jobs/*/*.c ${PROJECT_SOURCE_DIR}/lib/engine/archive/*.c
    ${PROJECT_SOURCE_DIR}/lib/engine/intake/*.c ${PROJECT_SOURCE_DIR}/services/streams/serve/*.c
    ${PROJECT_SOURCE_DIR}/lib/core/stream/*.c ${PROJECT_SOURCE_DIR}/lib/core/plan/plan_drop.c
    ${PROJECT_SOURCE_DIR}/lib/core/global/*.c ${PROJECT_SOURCE_DIR}/lib/objstore/s3_retry.c)
list(FILTER suite_archive_sources EXCLUDE REGEX "/lib/restore/(recovery|writer)/")
add_library(suite_archive_mutants OBJECT ${suite_archive_sources})
target_compile_options(suite_archive_mutants PRIVATE ${TC_WARNINGS})
target_compile_definitions(suite_archive_mutants PRIVATE _GNU_SOURCE TC_MUTANTS)
target_link_libraries(suite_archive_mutants PUBLIC scrub_compare engine_reference engine_archive
    engine_system core_txn core_index core_key proto base)
get_target_property(suite_jobs_links jobs_runner LINK_LIBRARIES)
target_link_libraries(suite_archive_mutants PUBLIC ${suite_jobs_links})

# Both programs share everything but the command line.
list(FILTER suite_sources EXCLUDE REGEX "/tool/main[.]c$")
add_library(suite_world OBJECT ${suite_sources})
target_compile_options(suite_world PUBLIC ${TC_WARNINGS})
target_compile_definitions(suite_world PUBLIC _GNU_SOURCE)
if(TERCET_SANITIZE)
    target_compile_definitions(suite_world PRIVATE SUITE_SANITIZED)
endif()
target_include_directories(suite_world PUBLIC ${CMAKE_CURRENT_BINARY_DIR} ${PROJECT_SOURCE_DIR}/tests ${PROJECT_SOURCE_DIR})
target_link_libraries(suite_world PUBLIC ${suite_links} sim_kit sim_load env_sim sigv4 proto base)

set(suite_faults_mutant suite_router_mutants suite_archive_mutants engine_mutants core_paxos_mutants)
foreach(flavor "" "_mutant")
    set(target tercet-sim-suite${flavor})
    add_executable(${target} tool/main.c ${suite_objects})
    target_link_options(${target} PRIVATE ${suite_wraps})
    target_link_libraries(${target} PRIVATE ${suite_faults${flavor}} suite_world)
    set_target_properties(${target} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/bin)
endforeach()
set_source_files_properties(${suite_objects} PROPERTIES EXTERNAL_OBJECT ON GENERATED ON)
target_compile_definitions(tercet-sim-suite_mutant PRIVATE TC_MUTANTS)
if(TERCET_SANITIZE OR TERCET_COVERAGE) # only the release build runs these mutants
    set_target_properties(tercet-sim-suite_mutant suite_router_mutants suite_archive_mutants
        PROPERTIES EXCLUDE_FROM_ALL ON)
endif()

# A smoke test of each scenario. Do not pin seeds here: a seed gives a different run after almost
# every commit. tests/sim/README.md explains how to write a regression test instead.
function(suite_test name)
    add_test(NAME ${name} COMMAND tercet-sim-suite ${ARGN})
    # The timeout only stops a hung test. The release check runs these under ASan.
    set_tests_properties(${name} PROPERTIES LABELS sim TIMEOUT 900)
endfunction()

suite_test(sim_suite --seeds 2 --twice)
suite_test(sim_suite_canary --seed 8 --seeds 1) # the first with a canary, whatever the commit
suite_test(sim_suite_one_way --scenario one-way --seeds 1)
suite_test(sim_suite_rolling --scenario rolling --seeds 1)
suite_test(sim_suite_hanging_disk --scenario hanging-disk --seeds 1)
suite_test(sim_suite_slow_reads --scenario slow-reads --seeds 1)
suite_test(sim_suite_bank --scenario bank --seeds 2)
suite_test(sim_suite_restore --scenario restore --seeds 1)
suite_test(sim_suite_streams --scenario streams --seeds 1 --lasts 10)
suite_test(sim_suite_bit_flips --scenario bit-flips --seeds 1)
suite_test(sim_suite_gac_outage --scenario gac-outage --seeds 1)
suite_test(sim_suite_global --scenario global --seeds 1 --lasts 10)
suite_test(sim_suite_lifetime --scenario lifetime --seeds 1)
