#include "schema/simple_settings.h"

#define AT(field)       offsetof(Tercet__Pb__TableDescriptor, field)
#define TIMES_IN(field) .times_offset = AT(field), .count_offset = AT(n_##field)
/* These fail to compile if the field's type does not match the row's kind. */
#define AT_BOOL(field)                                                                             \
    _Generic(((Tercet__Pb__TableDescriptor *)0)->field, protobuf_c_boolean: AT(field))
#define AT_ENUM(field) _Generic(((Tercet__Pb__TableDescriptor *)0)->field, char *: AT(field))

const struct schema_setting schema_simple_settings[SCHEMA_SETTING_COUNT] = {
#define SETTING(member, kind, names, field, ...)                                                   \
    {.name = #member, .values = (names), .offset = AT_##kind(field), __VA_ARGS__},
#include "schema/simple_settings.inc"
};

static const void *field_of(const Tercet__Pb__TableDescriptor *d, size_t offset) {
    return (const char *)d + offset;
}

static size_t change_count(const struct schema_setting *s, const Tercet__Pb__TableDescriptor *d) {
    return s->limit.changes > 0 ? *(const size_t *)field_of(d, s->limit.count_offset) : 0;
}

struct schema_setting_value schema_setting_get(const struct schema_setting *s,
                                               const Tercet__Pb__TableDescriptor *d) {
    struct schema_setting_value value = {0};
    if (s->values)
        value.text = tc_slice_str(*(char *const *)field_of(d, s->offset));
    else
        value.enabled = *(const protobuf_c_boolean *)field_of(d, s->offset);
    const size_t count = change_count(s, d);
    if (count > 0) {
        uint64_t *const *times = field_of(d, s->limit.times_offset);
        value.changed_ms = (*times)[count - 1];
    }
    return value;
}

struct tc_slice schema_setting_choice(const struct schema_setting *s, unsigned position) {
    if (s->values == NULL || position == 0)
        return TC_SLICE_EMPTY;
    struct tc_slice rest = tc_slice_str(s->values);
    for (unsigned i = 1; i < position; i++)
        (void)tc_slice_cut(&rest, ' ');
    return tc_slice_cut(&rest, ',');
}

bool schema_setting_allows(const struct schema_setting *s, struct tc_slice text) {
    for (unsigned position = 1;; position++) {
        const struct tc_slice choice = schema_setting_choice(s, position);
        if (choice.len == 0)
            return text.len == 0;
        if (tc_slice_eq(choice, text))
            return true;
    }
}

static void copy_field(Tercet__Pb__TableDescriptor *to, const Tercet__Pb__TableDescriptor *from,
                       size_t offset, size_t bytes) {
    memcpy(schema_setting_field(to, offset), field_of(from, offset), bytes);
}

void schema_share_simple_settings(Tercet__Pb__TableDescriptor *to,
                                  const Tercet__Pb__TableDescriptor *from) {
    for (size_t i = 0; i < SCHEMA_SETTING_COUNT; i++) {
        const struct schema_setting *s = &schema_simple_settings[i];
        if (s->scope != SCHEMA_ALL_REGIONS)
            continue;
        copy_field(to, from, s->offset, s->values ? sizeof(char *) : sizeof(protobuf_c_boolean));
        if (s->limit.changes > 0) {
            copy_field(to, from, s->limit.times_offset, sizeof(uint64_t *));
            copy_field(to, from, s->limit.count_offset, sizeof(size_t));
        }
    }
}

bool schema_simple_settings_are_valid(const Tercet__Pb__TableDescriptor *d) {
    for (size_t i = 0; i < SCHEMA_SETTING_COUNT; i++) {
        const struct schema_setting *s = &schema_simple_settings[i];
        if (!schema_setting_allows(s, schema_setting_get(s, d).text) ||
            change_count(s, d) > SCHEMA_CHANGE_TIMES_MAX)
            return false;
    }
    return true;
}
