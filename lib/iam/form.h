/* Requests of the AWS query protocol, which IAM and STS use: application/x-www-form-urlencoded
 * text in which a list appears as Tags.member.1.Key=a&Tags.member.2.Key=b.
 *
 * The module is pure. Names and values are NUL-terminated, valid UTF-8 strings in the arena, which
 * must have no limit.
 */
#ifndef TC_IAM_FORM_H
#define TC_IAM_FORM_H

#include "base/arena.h"
#include "base/buf.h"
#include "base/err.h"

enum {
    FORM_BYTES_MAX = 4 << 20,
    FORM_FIELD_COUNT_MAX = 2000,
    FORM_NAME_BYTES_MAX = 128,
};

struct form_field {
    const char *name;
    const char *value;
};

struct form {
    const struct form_field *fields; /* sorted by name, without duplicates */
    size_t count;
};

/* Parse a request body or a query string. On failure, *ret_reason is a sentence for the client.
 *   Errors   TC_EINVAL  a malformed escape, invalid UTF-8, a NUL, or an empty or repeated name
 *            TC_ELIMIT  one of the limits above is exceeded */
TC_MUST_USE tc_err form_parse(struct tc_slice text, struct tc_arena *arena, struct form *ret_form,
                              const char **ret_reason);

/* Return the value of a parameter, or NULL if it is absent. */
const char *form_get(const struct form *form, const char *name);
/* Return the value of LIST.member.N.FIELD, where N is index + 1, or NULL if it is absent. `field`
 * is NULL for a list of strings. */
const char *form_member(const struct form *form, const char *list, size_t index, const char *field);
/* Return true if the list has that member, as a string or with any field. */
bool form_has_member(const struct form *form, const char *list, size_t index);
/* Return the number of consecutive members of a list, starting from the first. */
size_t form_count(const struct form *form, const char *list);
/* Parse a decimal number in [min, max]. */
bool form_number(const char *value, uint32_t min, uint32_t max, uint32_t *ret_number);

/* Append `text` with everything but the unreserved characters of RFC 3986 percent-encoded. */
void form_encode(struct tc_buf *out, struct tc_slice text);

#endif
