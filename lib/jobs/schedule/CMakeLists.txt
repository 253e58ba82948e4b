tc_library(jobs_schedule LINK schema proto base)
