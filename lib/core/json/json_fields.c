#include "core/json/json_fields.h"

static tc_err read_field(struct json_reader *r, const struct json_field *f) {
    if (f->raw && (f->text == NULL || json_peek(r) == JSON_OBJECT))
        return json_raw(r, f->raw);
    if (json_peek(r) == JSON_NULL)
        return json_null(r);
    if (f->text)
        return json_string(r, f->text);
    int64_t v = 0;
    TC_TRY(json_integer(r, 0, INT64_MAX, &v));
    *f->number = (uint64_t)v;
    if (f->present)
        *f->present = true;
    return TC_OK;
}

tc_err json_fields_read(struct tc_slice object, struct tc_arena *arena,
                        const struct json_field *fields) {
    struct json_reader r = json_reader(object, arena, JSON_DEPTH_MAX);
    TC_TRY(json_object_begin(&r));
    for (;;) {
        bool more;
        struct tc_slice key;
        TC_TRY(json_object_next(&r, &more, &key));
        if (!more)
            return json_end(&r);
        const struct json_field *f = fields;
        while (f->name && !tc_slice_eq(key, tc_slice_str(f->name)))
            f++;
        TC_TRY(f->name ? read_field(&r, f) : json_skip(&r));
    }
}
