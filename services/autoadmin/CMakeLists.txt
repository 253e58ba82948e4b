file(GLOB parts CONFIGURE_DEPENDS */*.c)
tc_daemon(tercet-autoadmin SOURCES ${parts}
    LINK daemon daemon_rpc catalog schema rpc engine_system core_fair core_heal core_heat
        core_plan core_reshape stream core_item core_json proto base)
