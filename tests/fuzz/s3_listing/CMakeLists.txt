tc_fuzz(s3_listing LINK objstore)
