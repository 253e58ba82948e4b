tc_fuzz(stream LINK streams_serve)
