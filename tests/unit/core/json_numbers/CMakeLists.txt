tc_test(core_json_numbers LINK core_json)
