cmake_minimum_required(VERSION 3.25)
project(tercet VERSION 0.1.0 LANGUAGES C)

set(CMAKE_C_STANDARD 17)
set(CMAKE_C_STANDARD_REQUIRED ON)
set(CMAKE_C_EXTENSIONS OFF)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
set(CMAKE_POSITION_INDEPENDENT_CODE ON)

include(cmake/tercet.cmake)
enable_testing()
option(TERCET_TESTS "build tests and benchmarks" ON)

# Layers in dependency order: a directory may link only those listed before it (LAYERS in tools/lint/lint.py).
foreach(layer lib/base lib/sigv4 lib/crypto lib/core lib/emit lib/env lib/objstore lib/rootkey lib/webid lib/engine proto lib/iam lib/tracing lib/traffic lib/rpc lib/schema lib/stream lib/global lib/transfer lib/scrub lib/restore lib/catalog lib/identity lib/daemon lib/route lib/availability lib/apiclient lib/trigger lib/admin lib/status lib/recovery services cli tools)
    tc_add_children(${layer})
endforeach()
include(cmake/package.cmake)
if(TERCET_TESTS)
    tc_add_children(tests)
    tc_add_children(bench)
endif()
