#include "iam/form.h"

#include "base/sort.h"
#include "base/utf8.h"
#include "proto/arena.h"

#include <ctype.h>
#include <stdio.h>

/* A name that is cut off at this size is longer than every name in a form, so it matches none. */
enum {
    NAME_BYTES = FORM_NAME_BYTES_MAX + 2,
};

/* Return NULL if the text is malformed. */
static const char *decode(struct tc_slice text, struct tc_arena *arena) {
    char *decoded = proto_arena_text(arena, text);
    size_t len = 0;
    for (size_t i = 0; i < text.len; i++) {
        int byte = text.data[i] == '+' ? ' ' : text.data[i];
        if (byte == '%') {
            if (text.len - i < 3)
                return NULL;
            int high = tc_hex_digit(text.data[++i]);
            int low = tc_hex_digit(text.data[++i]);
            if (high < 0 || low < 0)
                return NULL;
            byte = high << 4 | low;
        }
        if (byte == 0)
            return NULL;
        decoded[len++] = (char)byte;
    }
    decoded[len] = 0;
    return tc_utf8_valid(tc_slice(decoded, len)) ? decoded : NULL;
}

static int compare_fields(const void *a, const void *b) {
    return strcmp(((const struct form_field *)a)->name, ((const struct form_field *)b)->name);
}

static tc_err reject(const char **ret_reason, tc_err err, const char *reason) {
    *ret_reason = reason;
    return err;
}

tc_err form_parse(struct tc_slice text, struct tc_arena *arena, struct form *ret_form,
                  const char **ret_reason) {
    if (text.len > FORM_BYTES_MAX)
        return reject(ret_reason, TC_ELIMIT, "The request is too large.");
    size_t count = 0;
    for (struct tc_slice rest = text; rest.len > 0;)
        count += tc_slice_cut(&rest, '&').len > 0;
    if (count > FORM_FIELD_COUNT_MAX)
        return reject(ret_reason, TC_ELIMIT, "The request has too many parameters.");

    struct form_field *fields = tc_arena_calloc(arena, count + 1, sizeof *fields);
    for (struct form_field *field = fields; text.len > 0;) {
        struct tc_slice pair = tc_slice_cut(&text, '&');
        if (pair.len == 0)
            continue;
        field->name = decode(tc_slice_cut(&pair, '='), arena);
        field->value = decode(pair, arena);
        if (!field->name || !field->value)
            return reject(ret_reason, TC_EINVAL, "A parameter is not percent-encoded UTF-8 text.");
        if (field->name[0] == 0)
            return reject(ret_reason, TC_EINVAL, "A parameter has no name.");
        if (strlen(field->name) > FORM_NAME_BYTES_MAX)
            return reject(ret_reason, TC_ELIMIT, "The name of a parameter is too long.");
        field++;
    }
    tc_sort(fields, count, sizeof *fields, compare_fields);
    for (size_t i = 1; i < count; i++)
        if (compare_fields(&fields[i - 1], &fields[i]) == 0)
            return reject(ret_reason, TC_EINVAL, "A parameter appears more than once.");
    *ret_form = (struct form){fields, count};
    return TC_OK;
}

const char *form_get(const struct form *form, const char *name) {
    const struct form_field key = {.name = name};
    const struct form_field *field =
        tc_search(&key, form->fields, form->count, sizeof key, compare_fields);
    return field ? field->value : NULL;
}

static void member_name(const char *list, size_t index, const char *field,
                        char ret_name[NAME_BYTES]) {
    (void)snprintf(ret_name, NAME_BYTES, "%s.member.%zu%s%s", list, index + 1, field ? "." : "",
                   field ? field : "");
}

const char *form_member(const struct form *form, const char *list, size_t index,
                        const char *field) {
    char name[NAME_BYTES];
    member_name(list, index, field, name);
    return form_get(form, name);
}

static int compare_prefix(const void *prefix, const void *field) {
    return strncmp(prefix, ((const struct form_field *)field)->name, strlen(prefix));
}

bool form_has_member(const struct form *form, const char *list, size_t index) {
    char prefix[NAME_BYTES];
    member_name(list, index, "", prefix);
    return form_member(form, list, index, NULL) ||
           tc_search(prefix, form->fields, form->count, sizeof *form->fields, compare_prefix);
}

size_t form_count(const struct form *form, const char *list) {
    size_t count = 0;
    while (form_has_member(form, list, count))
        count++;
    return count;
}

bool form_number(const char *value, uint32_t min, uint32_t max, uint32_t *ret_number) {
    uint64_t number = 0;
    do {
        if (*value < '0' || *value > '9')
            return false;
        number = number * 10 + (uint64_t)(*value - '0');
    } while (*++value && number <= max);
    if (number < min || number > max)
        return false;
    *ret_number = (uint32_t)number;
    return true;
}

void form_encode(struct tc_buf *out, struct tc_slice text) {
    for (size_t i = 0; i < text.len; i++) {
        uint8_t c = text.data[i];
        if (isalnum(c) || c == '-' || c == '.' || c == '_' || c == '~')
            tc_buf_append_u8(out, c);
        else
            tc_buf_printf(out, "%%%02X", c);
    }
}
