tc_fuzz(trace_context LINK tracing)
