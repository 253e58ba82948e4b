tc_daemon(tercet-sim DEVELOPERS LINK sim_core)
