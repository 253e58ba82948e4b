#include "restore/recovery/restore_captures.h"

#include "base/minmax.h"
#include "schema/capture.h"

static bool is_open(const Tercet__Pb__Capture *c) {
    return c->state != TERCET__PB__CAPTURE_STATE__CAPTURE_DISABLED;
}

bool restore_captures_any_open(const Tercet__Pb__TableDescriptor *d) {
    for (size_t i = 0; i < d->n_captures; i++)
        if (is_open(d->captures[i]))
            return true;
    return false;
}

tc_err restore_captures_replace(Tercet__Pb__TableDescriptor *d, uint64_t used_id,
                                struct tc_arena *arena) {
    if (!restore_captures_any_open(d))
        return TC_OK;
    size_t count = d->n_captures;
    Tercet__Pb__Capture *copies = tc_arena_calloc(arena, 2 * count, sizeof *copies);
    Tercet__Pb__Capture **list = tc_arena_calloc(arena, 2 * count, sizeof(void *));
    if (copies == NULL || list == NULL)
        return TC_ENOMEM;
    used_id = max_u64(used_id, d->captures[count - 1]->id);
    for (size_t i = 0; i < d->n_captures; i++) {
        const Tercet__Pb__Capture *old = d->captures[i];
        copies[i] = *old;
        if (is_open(old)) {
            copies[i].state = TERCET__PB__CAPTURE_STATE__CAPTURE_DISABLING;
            copies[i].rewound = true;
        }
        if (schema_wants_capture(d, old)) {
            copies[count] = *old;
            copies[count].id = ++used_id;
            copies[count++].state = TERCET__PB__CAPTURE_STATE__CAPTURE_ENABLING;
        }
    }
    for (size_t i = 0; i < count; i++)
        list[i] = &copies[i];
    d->captures = list;
    d->n_captures = count;
    d->schema_version++;
    return TC_OK;
}
