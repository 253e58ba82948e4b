tc_library(objstore LINK sigv4 base curl expat)
add_subdirectory(encrypted)
