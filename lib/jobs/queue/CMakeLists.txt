tc_library(jobs_queue LINK core_plan base)
