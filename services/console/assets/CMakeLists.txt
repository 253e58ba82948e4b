# The assembler includes each file as it is, so embedding needs no generator program.
set(definitions "")
set(rows "")
set(files "")
macro(embed url file)
    list(LENGTH files index)
    list(APPEND files ${file})
    string(APPEND definitions "ASSET_DEFINE(asset_${index}, \".incbin \\\"${file}\\\"\");\n")
    string(APPEND rows "    {\"${url}\", asset_${index}, &asset_${index}_len},\n")
endmacro()

macro(embed_library name package file)
    find_file(TERCET_JS_${name} ${file} PATHS /usr/share/javascript /usr/share/nodejs /usr/lib/nodejs
        NO_DEFAULT_PATH NO_CMAKE_FIND_ROOT_PATH)
    if(NOT TERCET_JS_${name})
        message(FATAL_ERROR "The console needs ${file}: install the Debian package ${package}")
    endif()
    embed(/vendor/${name}.js ${TERCET_JS_${name}})
endmacro()

embed_library(mithril node-mithril mithril/mithril.js)
embed_library(chart libjs-chart.js chart.js/chart.min.js)
embed_library(marked libjs-marked marked/marked.min.js)

set(web ${PROJECT_SOURCE_DIR}/services/console/web)
embed(/index.html ${web}/index.html)
embed(/logo.svg ${web}/logo.svg)
embed(/styles/chevron.svg ${web}/styles/chevron.svg)

# Loading the modules one by one would take most of a page's load time. Each bundle has the URL of its entry point,
# so that --assets can serve the sources instead.
find_program(TERCET_ESBUILD esbuild)
if(NOT TERCET_ESBUILD)
    message(FATAL_ERROR "The console needs esbuild: install the Debian package esbuild")
endif()
file(GLOB_RECURSE modules CONFIGURE_DEPENDS ${web}/*.css ${web}/*.js)
foreach(entry shell/main.js styles/main.css)
    set(bundle ${CMAKE_CURRENT_BINARY_DIR}/${entry})
    add_custom_command(OUTPUT ${bundle} DEPENDS ${modules} WORKING_DIRECTORY ${web} VERBATIM
        COMMAND ${TERCET_ESBUILD} ${entry} --bundle --format=esm --external:*.svg --log-level=warning --outfile=${bundle})
    embed(/${entry} ${bundle})
endforeach()

foreach(area concepts operating runbooks using)
    file(GLOB pages CONFIGURE_DEPENDS RELATIVE ${PROJECT_SOURCE_DIR} ${PROJECT_SOURCE_DIR}/docs/${area}/*.md)
    foreach(page ${pages})
        embed(/${page} ${PROJECT_SOURCE_DIR}/${page})
    endforeach()
endforeach()

set(embedded ${CMAKE_CURRENT_BINARY_DIR}/embedded.c)
file(CONFIGURE OUTPUT ${embedded} @ONLY CONTENT
    "#include \"console/assets/embedded.h\"\n@definitions@const struct asset assets_embedded[] = {\n@rows@    {0}};\n")
set_source_files_properties(${embedded} PROPERTIES OBJECT_DEPENDS "${files}")
tc_library(console_assets LINK base SOURCES ${embedded})
