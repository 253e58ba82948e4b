# Code that all daemons share. libmicrohttpd serves the admin endpoint, which is not on the request
# path.
find_package(Threads REQUIRED)

# All daemons of a machine can share one configuration file, so each must know the names and aliases
# of the others' options.
file(GLOB tables CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/services/*/options.h)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${tables})
set(option_names "")
foreach(table ${tables} ${CMAKE_CURRENT_SOURCE_DIR}/daemon.h
        ${CMAKE_CURRENT_SOURCE_DIR}/root_key/root_key.h ${PROJECT_SOURCE_DIR}/cli/options.h)
    set(owner "")
    if(table MATCHES "/services/([a-z]+)/options.h$")
        set(owner ${CMAKE_MATCH_1})
    elseif(table MATCHES "/cli/options.h$")
        set(owner tercet)
    endif()
    file(READ ${table} text)
    string(REGEX MATCHALL " X\\([A-Z0-9]+, [a-z0-9_]+" rows "${text}")
    foreach(row ${rows})
        string(REGEX REPLACE ".* " "" name "${row}")
        string(APPEND option_names "{\"${owner}\", \"${name}\"}, ")
    endforeach()
endforeach()
file(CONFIGURE OUTPUT option_names.h CONTENT "#define TERCET_OPTION_NAMES @option_names@\n" @ONLY)

file(GLOB parts CONFIGURE_DEPENDS config/*.c metrics/*.c process/*.c)
tc_library(daemon LINK env_posix base microhttpd Threads::Threads SOURCES ${parts})
target_include_directories(daemon PRIVATE ${CMAKE_CURRENT_BINARY_DIR})
