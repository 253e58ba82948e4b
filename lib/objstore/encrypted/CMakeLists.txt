tc_library(objstore_encrypted LINK objstore crypto base pthread)
