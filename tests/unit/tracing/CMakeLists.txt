tc_test(tracing LINK tracing)
