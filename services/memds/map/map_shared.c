#include "memds/map/map_shared.h"

#include "base/alloc.h"
#include "base/assert.h"

struct string {
    uint64_t refs;
    uint32_t number;
    uint32_t len;
    uint8_t data[];
};

static struct string **slot_of(const struct map_shared *s, uint32_t number) {
    TC_ASSERT(number < s->by_number.len / sizeof(struct string *));
    return (struct string **)(void *)s->by_number.data + number;
}

static struct string *string_of(const struct map_shared *s, uint32_t number) {
    struct string *string = *slot_of(s, number);
    TC_ASSERT(string != NULL && string->refs > 0);
    return string;
}

static uint32_t take_number(struct map_shared *s) {
    uint32_t number = (uint32_t)(s->by_number.len / sizeof(struct string *));
    if (s->unused.len == 0) {
        (void)tc_buf_extend(&s->by_number, sizeof(struct string *));
    } else {
        s->unused.len -= sizeof number;
        memcpy(&number, s->unused.data + s->unused.len, sizeof number);
    }
    return number;
}

void map__shared_deinit(struct map_shared *s) {
    TC_ASSERT(s->by_bytes.count == 0);
    tc_map_deinit(&s->by_bytes);
    tc_buf_deinit(&s->by_number);
    tc_buf_deinit(&s->unused);
}

uint32_t map__shared_hold(struct map_shared *s, struct tc_slice bytes) {
    struct string *string = tc_map_get(&s->by_bytes, bytes);
    if (string == NULL) {
        string = tc_malloc(sizeof *string + bytes.len);
        TC_ASSERT(bytes.len > 0);
        *string = (struct string){.number = take_number(s), .len = (uint32_t)bytes.len};
        memcpy(string->data, bytes.data, bytes.len);
        *slot_of(s, string->number) = string;
        (void)tc_map_put(&s->by_bytes, bytes, string);
    }
    string->refs++;
    return string->number;
}

void map__shared_drop(struct map_shared *s, uint32_t number) {
    struct string *string = string_of(s, number);
    if (--string->refs > 0)
        return;
    (void)tc_map_del(&s->by_bytes, tc_slice(string->data, string->len));
    *slot_of(s, number) = NULL;
    tc_buf_append(&s->unused, &number, sizeof number);
    free(string);
}

struct tc_slice map__shared_get(const struct map_shared *s, uint32_t number) {
    const struct string *string = string_of(s, number);
    return tc_slice(string->data, string->len);
}
