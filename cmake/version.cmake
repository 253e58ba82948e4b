# Every build runs this script in the build directory. It rewrites its files only if the version has changed.
cmake_minimum_required(VERSION 4.4)
execute_process(COMMAND bash ${CMAKE_CURRENT_LIST_DIR}/../tools/package/version.sh --commit
    OUTPUT_VARIABLE words OUTPUT_STRIP_TRAILING_WHITESPACE COMMAND_ERROR_IS_FATAL ANY)
separate_arguments(words)
list(POP_FRONT words version commit)
file(CONFIGURE OUTPUT version.c @ONLY CONTENT [[
#include "daemon/process/build.h"
const struct daemon_build daemon_build = {"@version@", "@commit@", "@version@ (@commit@)"};
]])
file(CONFIGURE OUTPUT package_version.cmake @ONLY CONTENT "set(CPACK_PACKAGE_VERSION @version@)\n")
