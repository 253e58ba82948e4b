cmake_minimum_required(VERSION 4.4)
project(tercet LANGUAGES C) # tools/package/version.sh computes the version

if(NOT (CMAKE_C_COMPILER_ID STREQUAL GNU AND CMAKE_C_COMPILER_VERSION VERSION_GREATER_EQUAL 16) AND
   NOT (CMAKE_C_COMPILER_ID STREQUAL Clang AND CMAKE_C_COMPILER_VERSION VERSION_GREATER_EQUAL 22))
    message(FATAL_ERROR "Tercet needs GCC 16 or Clang 22, but ${CMAKE_C_COMPILER} is version "
        "${CMAKE_C_COMPILER_VERSION}. Delete ${PROJECT_BINARY_DIR}, and set CC to a newer compiler.")
endif()

set(CMAKE_C_STANDARD 23)
set(CMAKE_C_STANDARD_REQUIRED ON)
set(CMAKE_C_EXTENSIONS OFF)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
set(CMAKE_POSITION_INDEPENDENT_CODE ON)
# Without this, position-independent code cannot inline an exported function even within its file.
add_compile_options($<$<CONFIG:Release>:-fno-semantic-interposition>)

include(cmake/tercet.cmake)
enable_testing()
option(TERCET_TESTS "build tests and benchmarks" ON)

foreach(folder proto lib services cli tools)
    tc_add_children(${folder})
endforeach()
include(cmake/package.cmake)
if(TERCET_TESTS)
    tc_add_children(tests)
    tc_add_children(bench)
endif()
