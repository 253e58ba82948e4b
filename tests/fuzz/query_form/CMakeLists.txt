tc_fuzz(query_form LINK iam)
