#include "base/assert.h"
#include "base/checksum.h"
#include "base/hash.h"
#include "router/api/decode/api_decode_private.h"

#include <stdio.h>

/* Wrap the recorded message in the text that DynamoDB uses for the enclosing member. */
static void frame_fault(struct json_diag *fault, const char *before, const char *after,
                        struct tc_slice key) {
    struct json_diag plain = *fault;
    (void)snprintf(fault->text, sizeof fault->text, "%s%.900s%s%.*s", before, plain.text, after,
                   TC_SLICE_ARGS(key));
}

/* Errors about numbers and duplicate set elements are not wrapped. */
static bool is_reported_plainly(const char *text) {
    static const char *const plain[] = {"contains duplicates", "number set", "numeric value",
                                        "significant digits", "number with magnitude"};
    for (size_t i = 0; i < sizeof plain / sizeof *plain; i++)
        if (strstr(text, plain[i]))
            return true;
    return false;
}

/* Handle an invalid attribute value. A SerializationException ends the request. A validation error
 * is only recorded, because a wrong JSON type later in the body takes precedence. */
static tc_err item_failed(struct api_decoder *d, tc_err err) {
    if (d->diag.kind == JSON_DIAG_NONE || err == TC_ENOMEM)
        return api__map_fail(d, err, JSON_DIAG_MODEL "AttributeValue");
    bool final = d->diag.kind == JSON_DIAG_SERIALIZATION || d->reader.err != TC_OK;
    if (final) {
        d->error = d->diag.kind == JSON_DIAG_SERIALIZATION ? API_SERIALIZATION : API_VALIDATION;
        tc_buf_clear(&d->text);
        tc_buf_append_str(&d->text, d->diag.text);
        return err;
    }
    struct json_diag *fault = d->in_placeholders ? &d->placeholder_fault : &d->item_fault;
    if (fault->kind != JSON_DIAG_NONE)
        return TC_OK;
    *fault = d->diag;
    const char *member = d->path_depth ? d->path[d->path_depth - 1].name : NULL;
    if (member && strcmp(member, "ExclusiveStartKey") == 0 && !is_reported_plainly(fault->text))
        frame_fault(fault, "The provided starting key is invalid: ", "", TC_SLICE_EMPTY);
    return TC_OK;
}

tc_err api__keep_scratch(struct api_decoder *d, struct tc_slice *ret_bytes) {
    struct tc_slice kept = tc_arena_dup(d->arena, tc_buf_slice(&d->scratch));
    if (kept.data == NULL || !tc_checksum_list_add(&d->checksums, d->arena, kept))
        return api__json_fail(d, TC_ENOMEM, "");
    *ret_bytes = kept;
    return TC_OK;
}

tc_err api__read_item(struct api_decoder *d, struct tc_slice *ret_item) {
    tc_buf_clear(&d->scratch);
    d->diag.kind = JSON_DIAG_NONE;
    tc_err err = json_item_read(&d->item, &d->reader, &d->scratch, &d->diag);
    if (err != TC_OK) {
        *ret_item = TC_SLICE_LIT("\0");
        return item_failed(d, err);
    }
    return api__keep_scratch(d, ret_item);
}

tc_err api__read_value(struct api_decoder *d, struct tc_slice *ret_value) {
    tc_buf_clear(&d->scratch);
    d->diag.kind = JSON_DIAG_NONE;
    tc_err err = json_item_read_value(&d->item, &d->reader, &d->scratch, &d->diag);
    if (err != TC_OK) {
        *ret_value = TC_SLICE_EMPTY;
        return item_failed(d, err);
    }
    return api__keep_scratch(d, ret_value);
}

/* Elements beyond the maximum are counted and checked as JSON, but not kept. */
static tc_err read_list(struct api_decoder *d, const struct api_field *f, struct api_slices *at,
                        tc_err (*read)(struct api_decoder *d, struct tc_slice *ret_element)) {
    struct api_slices list = {.set = true};
    size_t cap = 0, count = 0;
    bool more;
    tc_err err = json_array_begin(&d->reader);
    while (err == TC_OK && (err = json_array_next(&d->reader, &more)) == TC_OK && more) {
        if (f->max > 0 && count++ >= (size_t)f->max) {
            err = json_skip(&d->reader);
            continue;
        }
        list.items = api__grow(d, list.items, list.count, &cap, sizeof list.items[0]);
        if (list.items == NULL)
            return TC_ENOMEM;
        TC_TRY(read(d, &list.items[list.count++]));
    }
    if (err != TC_OK)
        return api__json_fail(d, err, "List");
    api__check_count(d, f, f->max > 0 ? count : list.count);
    *at = list;
    return TC_OK;
}

/* Hash the numbers of the next key as they are written, whatever the order of its attributes. */
static uint64_t hash_spelling(struct json_reader *r) {
    struct tc_slice name, type, text;
    uint64_t hash = 0;
    bool more;
    if (json_object_begin(r) != TC_OK)
        return 0;
    while (json_object_next(r, &more, &name) == TC_OK && more && json_object_begin(r) == TC_OK) {
        while (json_object_next(r, &more, &type) == TC_OK && more) {
            if (tc_slice_eq(type, TC_SLICE_LIT("N")) && json_string(r, &text) == TC_OK)
                hash += tc_hash64(text, tc_hash64(name, 0));
            else if (json_skip(r) != TC_OK)
                return 0;
        }
    }
    return hash;
}

/* A key is compared with the earlier ones only if one of them has the same short hash. */
bool api__has_duplicates(const struct api_slices *items) {
    bool seen[2048] = {0};
    for (size_t i = 0; i < items->count; i++) {
        bool *is_seen = &seen[tc_hash64(items->items[i], 0) % sizeof seen];
        for (size_t j = 0; *is_seen && j < i; j++)
            if (tc_slice_eq(items->items[i], items->items[j]))
                return true;
        *is_seen = true;
    }
    return false;
}

static size_t count_distinct(const struct api_slices *keys, struct tc_slice *ret_distinct) {
    size_t count = 0;
    for (size_t i = 0; i < keys->count; i++) {
        size_t at = 0;
        while (at < count && !tc_slice_eq(ret_distinct[at], keys->items[i]))
            at++;
        if (at == count)
            ret_distinct[count++] = keys->items[i];
    }
    return count;
}

/* BatchGetItem compares keys as they are written, so 100 and 1e2 are not duplicates. Keep one of
 * them, or UnprocessedKeys could hold the same text twice. True duplicates remain, for validation
 * to reject. `r` is at the start of the list. */
static void merge_spellings(struct json_reader r, struct api_slices *keys) {
    struct tc_slice distinct[API_BATCH_GET_KEYS_MAX];
    uint64_t spellings[API_BATCH_GET_KEYS_MAX];
    bool more;
    TC_ASSERT(keys->count <= API_BATCH_GET_KEYS_MAX);
    if (!api__has_duplicates(keys) || json_array_begin(&r) != TC_OK)
        return;
    for (size_t i = 0; i < keys->count; i++) {
        if (keys->items[i].len == 0 || json_array_next(&r, &more) != TC_OK || !more)
            return; /* an invalid key has its own error */
        spellings[i] = hash_spelling(&r);
        for (size_t k = 0; k < i; k++)
            if (spellings[k] == spellings[i] && tc_slice_eq(keys->items[k], keys->items[i]))
                return;
    }
    const size_t count = count_distinct(keys, distinct);
    memcpy(keys->items, distinct, count * sizeof *distinct);
    keys->count = count;
}

tc_err api__read_item_list(struct api_decoder *d, const struct api_field *f,
                           struct api_slices *at) {
    const struct json_reader before = d->reader;
    TC_TRY(read_list(d, f, at, api__read_item));
    merge_spellings(before, at);
    return TC_OK;
}

/* Append the value to the scratch buffer, and return only its length. */
static tc_err append_value(struct api_decoder *d, struct tc_slice *ret_value) {
    const size_t before = d->scratch.len;
    d->diag.kind = JSON_DIAG_NONE;
    tc_err err = json_item_read_value(&d->item, &d->reader, &d->scratch, &d->diag);
    *ret_value = (struct tc_slice){.len = d->scratch.len - before};
    return err == TC_OK ? TC_OK : item_failed(d, err);
}

/* A list may have very many tiny values, so they share one allocation and one checksum. */
tc_err api__read_value_list(struct api_decoder *d, const struct api_field *f,
                            struct api_slices *at) {
    struct tc_slice all = TC_SLICE_EMPTY;
    tc_buf_clear(&d->scratch);
    TC_TRY(read_list(d, f, at, append_value));
    if (d->scratch.len > 0)
        TC_TRY(api__keep_scratch(d, &all));
    for (size_t i = 0, offset = 0; i < at->count; offset += at->items[i++].len)
        if (at->items[i].len > 0)
            /* NOLINTNEXTLINE(*NullPointerArithm): all contains this value */
            at->items[i].data = all.data + offset;
    return TC_OK;
}

/* Return true if DynamoDB's message for the invalid value names its placeholder. */
static bool names_placeholder(const struct api_decoder *d) {
    if (d->op == API_OP_TRANSACT)
        return !tc_slice_has_prefix(tc_slice_str(d->placeholder_fault.text),
                                    TC_SLICE_LIT("Nesting Levels"));
    return d->op != API_OP_PUT_ITEM && d->op != API_OP_UPDATE_ITEM && d->op != API_OP_DELETE_ITEM &&
           d->op != API_OP_QUERY && d->op != API_OP_SEARCH;
}

/* An invalid value is reported after the placeholder names have been checked. Until then it is
 * replaced by NULL. */
static tc_err read_placeholder(struct api_decoder *d, struct expr_binding *binding) {
    static const uint8_t nothing[] = {ITEM_NULL};
    bool faulty = d->placeholder_fault.kind != JSON_DIAG_NONE;
    d->in_placeholders = true;
    TC_TRY(api__read_value(d, &binding->target));
    d->in_placeholders = false;
    if (binding->target.len == 0)
        binding->target = tc_slice(nothing, sizeof nothing);
    if (!faulty && d->placeholder_fault.kind != JSON_DIAG_NONE && names_placeholder(d))
        frame_fault(&d->placeholder_fault,
                    "ExpressionAttributeValues contains invalid value: ", " for key ",
                    binding->token);
    return TC_OK;
}

/* Placeholders: a map from tokens to names (strings) or values. */
static tc_err read_bindings(struct api_decoder *d, struct api_bindings *at, bool values) {
    struct api_bindings b = {.set = true};
    size_t cap = 0;
    bool more;
    struct tc_slice token;
    tc_err err = json_object_begin(&d->reader);
    while (err == TC_OK && (err = json_object_next(&d->reader, &more, &token)) == TC_OK && more) {
        b.list.at = api__grow(d, b.list.at, b.list.count, &cap, sizeof b.list.at[0]);
        if (b.list.at == NULL)
            return TC_ENOMEM;
        struct expr_binding *binding = &b.list.at[b.list.count++];
        *binding = (struct expr_binding){.token = token};
        TC_TRY(values ? read_placeholder(d, binding) : api__read_text(d, &binding->target));
    }
    if (err != TC_OK)
        return api__map_fail(d, err,
                             values ? JSON_DIAG_MODEL "AttributeValue" : "java.lang.String");
    *at = b;
    return TC_OK;
}

tc_err api__read_names(struct api_decoder *d, struct api_bindings *at) {
    return read_bindings(d, at, /* values= */ false);
}

tc_err api__read_values(struct api_decoder *d, struct api_bindings *at) {
    return read_bindings(d, at, /* values= */ true);
}
