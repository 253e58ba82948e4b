# Build vocabulary of Tercet: one function per kind of target, so that every folder's CMakeLists.txt
# is a list of its files and of the modules it may link.

option(TERCET_FUZZ "build fuzz targets with libFuzzer (clang)" OFF)
option(TERCET_COVERAGE "adapt the suite simulator to the flags of the coverage preset" OFF)
set(TERCET_SANITIZE "" CACHE STRING "sanitizers for every target, e.g. address,undefined or thread")

set(TC_WARNINGS -Wall -Wextra -Wpedantic -Werror -Wconversion -Wshadow -Wswitch-enum -Wvla
    -Wstrict-prototypes -Wmissing-prototypes -Wundef -Wwrite-strings -Wpointer-arith)
# Clang's -Wconversion rejects two of our idioms: TC_ASSERT(!"why this cannot be reached"), and enum
# constants in floating-point expressions.
if(CMAKE_C_COMPILER_ID MATCHES Clang)
    list(APPEND TC_WARNINGS -Wno-string-conversion -Wno-enum-float-conversion)
endif()
# GCC's value-range warnings misfire under sanitizers and are not checked there.
if(TERCET_SANITIZE)
    add_compile_options(-fsanitize=${TERCET_SANITIZE} -fno-omit-frame-pointer
        -fno-sanitize-recover=undefined)
    add_link_options(-fsanitize=${TERCET_SANITIZE})
endif()
add_compile_options(-fstack-protector-strong)
# Without this, GCC zeroes only the first member of a union that is initialized with {0}. Clang
# zeroes all of it.
add_compile_options($<$<C_COMPILER_ID:GNU>:-fzero-init-padding-bits=all>)
# Clang would fuse multiplications and additions on arm64, and nodes would compute different scores.
# GCC does not in standard C.
add_compile_options($<$<C_COMPILER_ID:Clang>:-ffp-contract=off>)
if(TERCET_COVERAGE AND NOT CMAKE_C_COMPILER_ID STREQUAL GNU)
    message(FATAL_ERROR "Coverage needs GCC, because gcov cannot read Clang's counters.")
endif()
include_directories(${PROJECT_SOURCE_DIR}/lib ${PROJECT_SOURCE_DIR}/services)

# tc_add_children(folder): every folder below that has a CMakeLists.txt of its own, in name order;
# the folder itself first.
function(tc_add_children folder)
    if(EXISTS ${PROJECT_SOURCE_DIR}/${folder}/CMakeLists.txt)
        add_subdirectory(${PROJECT_SOURCE_DIR}/${folder})
        return()
    endif()
    file(GLOB lists CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/${folder}/*/CMakeLists.txt
        ${PROJECT_SOURCE_DIR}/${folder}/*/*/CMakeLists.txt
        ${PROJECT_SOURCE_DIR}/${folder}/*/*/*/CMakeLists.txt)
    list(SORT lists)
    foreach(list ${lists})
        get_filename_component(dir ${list} DIRECTORY)
        add_subdirectory(${dir})
    endforeach()
endfunction()

# tc_library(target LINK a b ...): a static module library of every .c file in this folder.
# Libraries under lib/core are pure: strict C23, no POSIX names at all.
function(tc_library target)
    cmake_parse_arguments(ARG "" "" "LINK;DEFS;SOURCES" ${ARGN})
    file(GLOB sources CONFIGURE_DEPENDS *.c)
    add_library(${target} STATIC ${sources} ${ARG_SOURCES})
    target_compile_options(${target} PRIVATE ${TC_WARNINGS})
    target_link_libraries(${target} PUBLIC ${ARG_LINK})
    if(NOT CMAKE_CURRENT_SOURCE_DIR MATCHES "/lib/core")
        target_compile_definitions(${target} PRIVATE _GNU_SOURCE ${ARG_DEFS})
    endif()
endfunction()

# Only the installed programs link the version; see lib/daemon/process/build.h.
add_custom_target(find_version BYPRODUCTS version.c package_version.cmake
    COMMAND ${CMAKE_COMMAND} -P ${PROJECT_SOURCE_DIR}/cmake/version.cmake)
add_library(version OBJECT ${PROJECT_BINARY_DIR}/version.c)
add_dependencies(version find_version)

# tc_daemon(target LINK ...): an executable of every .c file in this folder. DEVELOPERS: it is not
# installed.
function(tc_daemon target)
    cmake_parse_arguments(ARG "DEVELOPERS" "" "LINK;DEFS;SOURCES" ${ARGN})
    file(GLOB sources CONFIGURE_DEPENDS *.c)
    add_executable(${target} ${sources} ${ARG_SOURCES})
    target_compile_options(${target} PRIVATE ${TC_WARNINGS})
    target_compile_definitions(${target} PRIVATE _GNU_SOURCE ${ARG_DEFS})
    target_link_libraries(${target} PRIVATE ${ARG_LINK})
    set_target_properties(${target} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/bin)
    if(NOT ARG_DEVELOPERS)
        target_link_libraries(${target} PRIVATE version)
        install(TARGETS ${target} RUNTIME DESTINATION bin)
    endif()
endfunction()

# What TSan and libFuzzer builds need is a part of the tree: targets daemon_tests and fuzz_targets.
add_custom_target(daemon_tests)
add_custom_target(unit_tests) # for tests/portability
add_custom_target(fuzz_targets)

# The path is in a header, because a compiler option would keep clones from sharing any test's
# entry in ccache.
file(CONFIGURE OUTPUT ${PROJECT_BINARY_DIR}/test_include/source_dir.h
    CONTENT "#define TC_SOURCE_DIR \"@PROJECT_SOURCE_DIR@\"\n" @ONLY)

# Linking the test programs is the largest part of a build with a warm cache, and gold is faster.
include(CheckLinkerFlag)
check_linker_flag(C -fuse-ld=gold TC_HAS_GOLD)
if(TC_HAS_GOLD AND NOT CMAKE_CROSSCOMPILING)
    set(TC_TEST_LINKER -fuse-ld=gold)
endif()

# tc_test(name LINK ... [LABELS ...]): one cmocka binary of every .c file in this folder, run by ctest.
# Labels: unit (default), sim, daemon, integration; the dev script chooses by them.
function(tc_test name)
    cmake_parse_arguments(ARG "" "TIMEOUT" "LINK;LABELS;DEFS;SOURCES" ${ARGN})
    file(GLOB sources CONFIGURE_DEPENDS *.c)
    add_executable(test_${name} ${sources} ${ARG_SOURCES})
    target_compile_options(test_${name} PRIVATE ${TC_WARNINGS} -Wno-missing-prototypes)
    target_compile_definitions(test_${name} PRIVATE _GNU_SOURCE ${ARG_DEFS})
    target_include_directories(test_${name} PRIVATE ${PROJECT_BINARY_DIR}/test_include)
    target_link_options(test_${name} PRIVATE ${TC_TEST_LINKER})
    target_link_libraries(test_${name} PRIVATE ${ARG_LINK} cmocka)
    if(NOT ARG_LABELS)
        set(ARG_LABELS unit)
    endif()
    if(NOT ARG_TIMEOUT)
        set(ARG_TIMEOUT 600) # only to stop a hung test; CI runs some at the lowest priority
    endif()
    add_test(NAME ${name} COMMAND test_${name} WORKING_DIRECTORY ${CMAKE_CURRENT_BINARY_DIR})
    if(CMAKE_CROSSCOMPILING) # they run under an emulator
        math(EXPR ARG_TIMEOUT "${ARG_TIMEOUT} * 10")
    endif()
    set_tests_properties(${name} PROPERTIES LABELS "${ARG_LABELS}" TIMEOUT ${ARG_TIMEOUT})
    if("unit" IN_LIST ARG_LABELS)
        add_dependencies(unit_tests test_${name})
    endif()
    if("daemon" IN_LIST ARG_LABELS)
        add_dependencies(daemon_tests test_${name})
    endif()
endfunction()

# tc_fuzz(name LINK ...): fuzz_<name>.c in this folder. With TERCET_FUZZ it is a libFuzzer binary;
# otherwise it becomes a test that replays the committed corpus (tests/fuzz/corpus/<name>) plus
# seeded mutations of it, so the decoders are exercised under ASan on every run.
function(tc_fuzz name)
    cmake_parse_arguments(ARG "" "" "LINK;DEFS" ${ARGN})
    set(corpus ${PROJECT_SOURCE_DIR}/tests/fuzz/corpus/${name})
    add_executable(fuzz_${name} fuzz_${name}.c)
    target_compile_options(fuzz_${name} PRIVATE ${TC_WARNINGS} -Wno-missing-prototypes)
    target_compile_definitions(fuzz_${name} PRIVATE _GNU_SOURCE ${ARG_DEFS})
    target_link_libraries(fuzz_${name} PRIVATE ${ARG_LINK})
    if(TERCET_FUZZ)
        target_compile_options(fuzz_${name} PRIVATE -fsanitize=fuzzer)
        target_link_options(fuzz_${name} PRIVATE -fsanitize=fuzzer)
        # libFuzzer keeps what it finds in the first folder, so that is one of the build.
        file(MAKE_DIRECTORY ${CMAKE_CURRENT_BINARY_DIR}/found)
        file(GLOB dictionary ${name}.dict)
        list(TRANSFORM dictionary PREPEND -dict=)
        add_test(NAME fuzz_${name} COMMAND fuzz_${name} ${dictionary} -max_total_time=4 -rss_limit_mb=2048
            -artifact_prefix=${CMAKE_CURRENT_BINARY_DIR}/ ${CMAKE_CURRENT_BINARY_DIR}/found ${corpus})
    else()
        target_sources(fuzz_${name} PRIVATE ${PROJECT_SOURCE_DIR}/tests/fuzz/replay.c)
        target_link_options(fuzz_${name} PRIVATE ${TC_TEST_LINKER})
        add_test(NAME fuzz_${name} COMMAND fuzz_${name} ${corpus})
    endif()
    set_tests_properties(fuzz_${name} PROPERTIES LABELS fuzz TIMEOUT 120)
    add_dependencies(fuzz_targets fuzz_${name})
endfunction()
