find_package(Threads REQUIRED)
tc_library(objstore LINK sigv4 crypto core_json base http_client expat Threads::Threads)
