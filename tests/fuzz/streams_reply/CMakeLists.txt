tc_fuzz(streams_reply LINK router_exec core_json)
