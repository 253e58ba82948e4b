/* Shared by the decoder's files. */
#ifndef TC_ROUTER_API_DECODE_PRIVATE_H
#define TC_ROUTER_API_DECODE_PRIVATE_H

#include "router/api/decode/api_decode.h"

/* The read functions return TC_OK, or set d->error and return an error that ends the request. */
TC_MUST_USE tc_err api__read_struct(struct api_decoder *d, const struct api_shape *shape, void *at);
TC_MUST_USE tc_err api__read_field(struct api_decoder *d, const struct api_field *f, void *at);
/* api_decode_item.c: members that hold attribute values and placeholders. */
TC_MUST_USE tc_err api__read_item(struct api_decoder *d, struct tc_slice *ret_item);
TC_MUST_USE tc_err api__read_item_list(struct api_decoder *d, const struct api_field *f,
                                       struct api_slices *at);
TC_MUST_USE tc_err api__read_value(struct api_decoder *d, struct tc_slice *ret_value);
TC_MUST_USE tc_err api__read_value_list(struct api_decoder *d, const struct api_field *f,
                                        struct api_slices *at);
TC_MUST_USE tc_err api__read_names(struct api_decoder *d, struct api_bindings *at);
TC_MUST_USE tc_err api__read_values(struct api_decoder *d, struct api_bindings *at);
/* Copy d->scratch to the arena, and add it to the request's checksums. */
TC_MUST_USE tc_err api__keep_scratch(struct api_decoder *d, struct tc_slice *ret_bytes);
TC_MUST_USE tc_err api__read_text(struct api_decoder *d, struct tc_slice *ret_text);

/* api_decode_list.c */
TC_MUST_USE tc_err api__read_struct_list(struct api_decoder *d, const struct api_field *f,
                                         struct api_list *at);
TC_MUST_USE tc_err api__read_string_list(struct api_decoder *d, const struct api_field *f,
                                         struct api_slices *at);
/* Read a map from table or attribute names to structs, or to lists of structs. */
TC_MUST_USE tc_err api__read_map(struct api_decoder *d, const struct api_field *f,
                                 struct api_list *at);
/* Make room for one more element of size `bytes`. *cap counts elements. On failure, sets d->error
 * and returns NULL. */
void *api__grow(struct api_decoder *d, void *items, size_t count, size_t *cap, size_t bytes);

/* api_decode_arn.c */
/* Record a U+0000 in a string parameter. api__check_nul rejects the request if it is not allowed.
 */
void api__note_nul(struct api_decoder *d, const struct api_field *f, struct tc_slice s);
bool api__check_nul(struct api_decoder *d);

/* Extract NAME from arn:aws:dynamodb:region:account:table/NAME. Other text is returned
 * unchanged. */
struct tc_slice api__table_name(struct tc_slice s);
/* Add `s` to d->arns if it is a DynamoDB ARN. */
TC_MUST_USE tc_err api__note_arn(struct api_decoder *d, struct tc_slice s);
/* Update d->arns and d->named_table if the parameter names a resource. */
TC_MUST_USE tc_err api__note_resource(struct api_decoder *d, const struct api_field *f,
                                      struct tc_slice s);
/* Set d->arn_fault if the member must hold an ARN and `s` is not one of the right kind. */
void api__check_arn_form(struct api_decoder *d, const struct api_field *f, struct tc_slice s);

/* api_decode.c */
/* Report the first invalid value in ExpressionAttributeValues. Returns true if there is none. */
bool api__check_placeholder_fault(struct api_decoder *d);

/* api_decode_error.c: errors that end the request. */
void api__fail(struct api_decoder *d, enum api_error error, struct tc_slice text);
tc_err api__serialization(struct api_decoder *d, const char *text);
/* Set d->error from an error of the JSON layer, and return err. `wanted` is the Java type that
 * DynamoDB names in the message, or "" if a type error is impossible here. */
tc_err api__json_fail(struct api_decoder *d, tc_err err, const char *wanted);
/* Like api__json_fail, where a map is expected. `element` is the Java type of its values. */
tc_err api__map_fail(struct api_decoder *d, tc_err err, const char *element);
/* Like api__json_fail, where a struct of this shape is expected. */
tc_err api__struct_fail(struct api_decoder *d, tc_err err, const struct api_shape *shape);

/* api_constraint.c */
void api__push_name(struct api_decoder *d, const char *name);
void api__push_key(struct api_decoder *d, struct tc_slice key);
void api__push_index(struct api_decoder *d, size_t index);
void api__pop(struct api_decoder *d);
/* Record a violated constraint of the member at the current path. The message quotes `value`. */
void api__violate(struct api_decoder *d, struct tc_slice value, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));
void api__violate_missing(struct api_decoder *d);
void api__check_string(struct api_decoder *d, const struct api_field *f, struct tc_slice s);
void api__check_integer(struct api_decoder *d, const struct api_field *f, int64_t value);
void api__check_count(struct api_decoder *d, const struct api_field *f, size_t count);
/* Check the length of an attribute name that is used as a map key. */
void api__check_attribute(struct api_decoder *d, struct tc_slice name);
/* Check that the map keys are unique. Each element is a struct that begins with its key. */
TC_MUST_USE tc_err api__check_unique(struct api_decoder *d, const struct api_list *list,
                                     size_t struct_bytes);
/* Check the length of a list of structs. `before` is a reader positioned at the list, for quoting
 * it in the message. */
void api__check_list(struct api_decoder *d, const struct api_field *f, size_t count,
                     struct json_reader before);
/* api_show.c: append a list as DynamoDB quotes it in messages. Returns false if this list cannot be
 * quoted. */
bool api__show_list(const struct api_field *f, struct json_reader reader, struct tc_buf *out);
/* Check that a key of RequestItems is a valid table name and is not already in the list. */
void api__check_table_key(struct api_decoder *d, const struct api_list *list, size_t struct_bytes,
                          struct tc_slice key);
/* Return the position of s among the enum's names, counted from 1. If s is not one of them, record
 * a violation and return 0. */
unsigned api__check_enum(struct api_decoder *d, const struct api_field *f, struct tc_slice s);

/* Return true if two of a batch's keys have the same bytes. */
bool api__has_duplicates(const struct api_slices *items);

#endif
