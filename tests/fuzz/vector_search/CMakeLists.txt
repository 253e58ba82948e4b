tc_fuzz(vector_search LINK engine_vector)
