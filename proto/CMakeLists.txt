# protobuf-c code for every .proto here, as one library. Message and field comments state units.
find_program(PROTOC_C protoc-c REQUIRED)
file(GLOB protos CONFIGURE_DEPENDS *.proto)
set(generated)
foreach(proto ${protos})
    get_filename_component(name ${proto} NAME_WE)
    add_custom_command(OUTPUT ${CMAKE_CURRENT_BINARY_DIR}/proto/${name}.pb-c.c
            ${CMAKE_CURRENT_BINARY_DIR}/proto/${name}.pb-c.h
        COMMAND ${CMAKE_COMMAND} -E make_directory ${CMAKE_CURRENT_BINARY_DIR}/proto
        COMMAND ${PROTOC_C} --proto_path=${CMAKE_CURRENT_SOURCE_DIR}
            --c_out=${CMAKE_CURRENT_BINARY_DIR}/proto ${proto}
        DEPENDS ${protos})
    list(APPEND generated ${CMAKE_CURRENT_BINARY_DIR}/proto/${name}.pb-c.c)
endforeach()
# The generated code also decodes through lib/proto/bytes.h, which is stricter than protobuf-c.
set_source_files_properties(${generated} PROPERTIES
    COMPILE_DEFINITIONS protobuf_c_message_unpack=proto_unpack)
set(own ${PROJECT_SOURCE_DIR}/lib/proto/arena.c ${PROJECT_SOURCE_DIR}/lib/proto/bytes.c
    ${PROJECT_SOURCE_DIR}/lib/proto/call.c ${PROJECT_SOURCE_DIR}/lib/proto/checksum.c)
set_source_files_properties(${own} PROPERTIES COMPILE_OPTIONS "${TC_WARNINGS}")
add_library(proto STATIC ${generated} ${own})
target_include_directories(proto SYSTEM PUBLIC ${CMAKE_CURRENT_BINARY_DIR}
    ${CMAKE_CURRENT_BINARY_DIR}/proto)
target_link_libraries(proto PUBLIC base protobuf-c)
