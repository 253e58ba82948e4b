/* Fuzzes the parser of IAM and STS requests. A parsed form must survive encoding and parsing again,
 * and no input may add markup to the XML of a reply. */
#include "base/assert.h"
#include "base/utf8.h"
#include "iam/form.h"
#include "iam/reply.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len);

static void check_form(const struct form *form, struct tc_arena *arena) {
    struct tc_buf text = {0};
    for (size_t i = 0; i < form->count; i++) {
        const struct form_field *field = &form->fields[i];
        TC_ASSERT(form_count(form, field->name) <= form->count);
        uint32_t number;
        if (form_number(field->value, 1, 1000, &number))
            TC_ASSERT(number >= 1 && number <= 1000);
        form_encode(&text, tc_slice_str(field->name));
        tc_buf_append_u8(&text, '=');
        form_encode(&text, tc_slice_str(field->value));
        tc_buf_append_u8(&text, '&');
    }
    struct form again;
    const char *reason;
    if (text.len <= FORM_BYTES_MAX) {
        TC_ASSERT(form_parse(tc_buf_slice(&text), arena, &again, &reason) == TC_OK);
        TC_ASSERT(again.count == form->count);
        for (size_t i = 0; i < form->count; i++)
            TC_ASSERT(strcmp(form_get(&again, form->fields[i].name), form->fields[i].value) == 0);
    }
    tc_buf_deinit(&text);
}

static void check_escaping(struct tc_slice text) {
    struct iam_reply reply = {0};
    iam_reply_slice(&reply, "a", text);
    TC_ASSERT(tc_utf8_valid(tc_buf_slice(&reply.text)));
    for (size_t i = strlen("<a>"); i < reply.text.len - strlen("</a>"); i++) {
        uint8_t c = reply.text.data[i];
        TC_ASSERT(c != '<' && c != '>' && (c >= ' ' || c == '\t' || c == '\n'));
    }
    iam_reply_deinit(&reply);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len) {
    struct tc_arena arena = {0};
    struct form form;
    const char *reason = NULL;
    if (form_parse(tc_slice(data, len), &arena, &form, &reason) == TC_OK)
        check_form(&form, &arena);
    else
        TC_ASSERT(reason != NULL);
    check_escaping(tc_slice(data, len));
    tc_arena_deinit(&arena);
    return 0;
}
