# ThreadSanitizer does not work with contexts.
if(NOT TERCET_SANITIZE MATCHES thread)
    tc_test(sim_identity LINK identity_registry sim_kit LABELS sim)
endif()
