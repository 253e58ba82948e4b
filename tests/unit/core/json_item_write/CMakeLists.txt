tc_test(core_json_item_write LINK core_json core_item core_number)
