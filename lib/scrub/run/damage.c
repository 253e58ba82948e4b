/* Tracks the objects in a group's archive that a scrub run has found damaged. */
#include "engine/archive/trim.h"
#include "scrub/run/archive_private.h"

static size_t damaged_count(const struct scrub_run *p) {
    return p->damaged.len / sizeof(struct archive_garbage);
}

static const struct archive_garbage *damaged_at(const struct scrub_run *p, size_t i) {
    return (const struct archive_garbage *)(const void *)p->damaged.data + i;
}

void scrub__damage_add(struct scrub_run *p, const struct archive_garbage *object) {
    tc_buf_append(&p->damaged, object, sizeof *object);
}

bool scrub__damage_has_snapshot(const struct scrub_run *p, uint64_t index) {
    for (size_t i = 0; i < damaged_count(p); i++)
        if (damaged_at(p, i)->parts > 0 && damaged_at(p, i)->first == index)
            return true;
    return false;
}

bool scrub__damage_is_gone(const struct scrub_run *p, const struct archive_manifest *m) {
    if (p->archive_findings != damaged_count(p))
        return false; /* something other than a segment or snapshot is damaged */
    for (size_t i = 0; i < damaged_count(p); i++)
        if (!archive_trim_may_delete(m, damaged_at(p, i)))
            return false;
    return true;
}
