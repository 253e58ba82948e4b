# The router's API and executor over a real store. The linker sends their calls to the network, the
# clock and the signature check to this directory.
tc_fuzz(request LINK router_exec engine_store env_sim core_json DEFS MUTANTS_PER_FILE=12)
target_sources(fuzz_request PRIVATE catalog.c generate.c generate_expression.c generate_statement.c
    generate_value.c node.c streams.c)
set(wraps route_find route_find_newest route_learn_table route_call route_call_later route_new_id
    route_partition_end route_cached_fencing_token route_wall_ms route_wrote_recently admit_open admit_charge
    admit_is_held_by_account daemon_now_ns sigv4_verify http_respond http_request_hung_up
    http_request_peer http_request_charge http_response_reserve streams_client_call)
list(TRANSFORM wraps PREPEND "LINKER:--wrap=")
target_link_options(fuzz_request PRIVATE ${wraps})
