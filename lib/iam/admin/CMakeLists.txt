tc_library(identity_admin LINK identity_registry catalog)
