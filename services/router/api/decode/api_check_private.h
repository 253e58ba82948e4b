/* Validation helpers shared by the api_check_*.c files. A failed check reports its error to the
 * decoder and returns false. */
#ifndef TC_ROUTER_API_CHECK_PRIVATE_H
#define TC_ROUTER_API_CHECK_PRIVATE_H

#include "router/api/decode/api_decode.h"

/* A parameter's name, and whether the request contains it. */
struct api_given {
    const char *name;
    bool given;
};
struct api_givens {
    const struct api_given *at;
    size_t count;
};

/* Placeholders are allowed only together with an expression. `absent` ends the message about the
 * values, which may be NULL. */
bool api__check_have_expression(struct api_decoder *d, const struct api_bindings *names,
                                bool names_wanted, const struct api_bindings *values,
                                bool values_wanted, const char *absent);
/* Validate the placeholders and prepare them for the compiler. `values` may be NULL. */
bool api__check_placeholders(struct api_decoder *d, const struct api_bindings *names,
                             const struct api_bindings *values);
/* Legacy parameters and expressions exclude each other. */
bool api__check_mix(struct api_decoder *d, struct api_givens legacy, struct api_givens expressions);
/* Check that each condition of a QueryFilter or ScanFilter has the right values for its
 * operator. */
bool api__check_conditions(struct api_decoder *d, const struct api_list *conditions);
/* Check that KeyConditions uses only range operators. The executor checks it against the key
 * schema. */
bool api__check_key_conditions(struct api_decoder *d, const struct api_list *conditions);
bool api__check_expected(struct api_decoder *d, const struct api_list *expected);
bool api__check_updates(struct api_decoder *d, const struct api_list *updates);
/* ConditionalOperator requires at least two conditions. */
bool api__check_operator(struct api_decoder *d, unsigned conditional_operator,
                         const struct api_list *conditions);

/* ---- api_check_table.c: encryption at rest. `sse` may be NULL. */
bool api__check_encryption(struct api_decoder *d, const struct api_sse_specification *sse);
bool api__check_master_key(struct api_decoder *d, struct tc_slice key);

/* ---- api_check_keys.c: in the next two functions, each list element is a struct of size `bytes`
 * that begins with a name. */

bool api__is_named(const struct api_list *list, size_t bytes, struct tc_slice name);
/* Append the names in the form "[a, b]". */
void api__list_names(const struct api_list *list, size_t bytes, struct tc_buf *out);
/* Check that every key of a table or index appears in AttributeDefinitions. */
bool api__check_defined(struct api_decoder *d, const struct api_list *keys,
                        const struct api_list *definitions);
/* Check that the HASH keys precede the RANGE keys, that there are at most `each_max` keys of each
 * type, and that all keys are defined. */
bool api__check_index_keys(struct api_decoder *d, const struct api_index *x,
                           const struct api_list *definitions, size_t each_max);

#endif
