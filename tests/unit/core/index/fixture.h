/* Test fixtures: one schema, and items written as DynamoDB JSON. */
#ifndef TESTS_INDEX_FIXTURE_H
#define TESTS_INDEX_FIXTURE_H

#include "core/index/index.h"

#define NAME(text) TC_SLICE_LIT(text)

/* Holds the bytes of the last item read into it. */
struct text_item {
    struct tc_buf bytes;
};
struct tc_slice item_of(struct text_item *t, const char *json);
/* A table with keys pk (S) and sk (N), and TTL attribute t. Local index 1 is on l (N) and projects
 * keys only. Global index 9 is on g (S) and h (N), and projects x. */
struct index_schema music(void);
/* Replace the contents of out with the item's storage key, and check the key. */
void base_key_of(const struct index_schema *s, struct tc_slice item, struct tc_buf *out);

int range_tests(void);
int aux_tests(void);
int derive_tests(void);
int position_tests(void);
int vector_tests(void);

#endif
