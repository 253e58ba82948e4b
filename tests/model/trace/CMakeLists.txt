tc_test(model_trace LINK model_machine sim_core LABELS model TIMEOUT 3600)
