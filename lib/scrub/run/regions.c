/* Runs the comparison with the other regions, and turns its outcome into the "regions" check. */
#include "base/alloc.h"
#include "base/assert.h"
#include "core/key/key.h"
#include "scrub/regions/compare.h"
#include "scrub/run/run_private.h"

#include <inttypes.h>
#include <stdio.h>

#define CLEAN   TERCET__PB__SCRUB_STATE__SCRUB_CLEAN
#define DAMAGED TERCET__PB__SCRUB_STATE__SCRUB_DAMAGED
#define NOT_RUN TERCET__PB__SCRUB_STATE__SCRUB_NOT_RUN

/* ---- findings */

/* Findings go into logs, so they show checksums and not the items. */
static void append_copies(const struct regions_session *s, const struct regions_difference *d,
                          struct tc_buf *out) {
    for (size_t i = 0; i < s->member_count; i++) {
        const struct regions_copy copy = d->copies[i];
        tc_buf_printf(out, "%s%s ", i > 0 ? ", " : "", s->members[i].region);
        if (copy.state == REGIONS_COPY_PRESENT)
            tc_buf_printf(out, "has checksum %016" PRIx64, copy.hash.lo);
        else
            tc_buf_append_str(out, copy.state == REGIONS_COPY_ABSENT ? "has no item"
                                                                     : "was not compared");
    }
}

static void add_key_finding(struct scrub_run *p, const struct regions_difference *d,
                            const char *copy, const char *what) {
    const struct regions_session *s = p->regions;
    struct tc_buf text = {0};
    append_copies(s, d, &text);
    Tercet__Pb__ScrubFinding *f =
        scrub__add_finding(p, SCRUB_CHECK_REGIONS, copy, "this item %s: %.*s", what,
                           TC_SLICE_ARGS(tc_buf_slice(&text)));
    if (f) {
        tc_buf_clear(&text);
        key_append_text(&text, d->key, s->sort_type);
        tc_buf_append_u8(&text, 0);
        f->item = tc_strdup((const char *)text.data);
        f->key = scrub__dup_bytes(d->key);
        f->table = tc_strdup(s->table);
        if (d->majority != SIZE_MAX)
            f->repair_from = tc_strdup(s->members[d->majority].region);
    }
    tc_buf_deinit(&text);
}

static const char *describe(struct regions_copy wrong, struct regions_copy right) {
    if (wrong.state == REGIONS_COPY_ABSENT)
        return "is missing";
    return right.state == REGIONS_COPY_ABSENT ? "should not exist" : "differs from the majority";
}

static void report_key(void *user, const struct regions_difference *d) {
    struct scrub_run *p = user;
    if (d->majority == SIZE_MAX) {
        add_key_finding(p, d, "?", "differs and no majority agrees");
        return;
    }
    const struct regions_copy right = d->copies[d->majority];
    for (size_t i = 0; i < p->regions->member_count; i++)
        if (regions_copies_differ(d->copies[i], right))
            add_key_finding(p, d, p->regions->members[i].region, describe(d->copies[i], right));
}

static void report_range(void *user, const struct regions_member *m, struct regions_range range) {
    struct scrub_run *p = user;
    Tercet__Pb__ScrubFinding *f = scrub__add_finding(
        p, SCRUB_CHECK_REGIONS, "?",
        "%s and %s differed in this range, but the item was overwritten or a request failed before "
        "it was found",
        p->regions->members[0].region, m->region);
    if (f == NULL)
        return;
    f->table = tc_strdup(p->regions->table);
    f->is_range = true;
    f->key = scrub__dup_bytes(range.start);
    f->end = scrub__dup_bytes(range.end);
}

/* ---- the check */

static void set_check(struct scrub_run *p, size_t differences) {
    const struct regions_session *s = p->regions;
    Tercet__Pb__ScrubState state = CLEAN;
    struct tc_buf why = {0};
    if (differences > 0)
        tc_buf_printf(&why, "%zu%s differences; ", differences,
                      differences >= REGIONS_DIFFERENCES_MAX ? " or more" : "");
    for (size_t i = 0; i < s->member_count; i++) {
        const struct regions_member *m = &s->members[i];
        p->out->region_items_compared += m->compared;
        p->out->region_keys_skipped += m->skipped;
        if (!regions_takes_part(m)) {
            tc_buf_printf(&why, "%s: %s; ", m->region, m->problem);
            state = NOT_RUN;
        } else if (i > 0 && regions_can_compare(s)) {
            tc_buf_printf(&why, "%s: %" PRIu64 " items compared, %" PRIu64 " recent keys skipped; ",
                          m->region, m->compared, m->skipped);
        }
    }
    TC_ASSERT(why.len > 2);
    scrub__set_check(p, SCRUB_CHECK_REGIONS, differences > 0 ? DAMAGED : state, "%.*s",
                     (int)why.len - 2, (const char *)why.data);
    tc_buf_deinit(&why);
}

/* A group of a global table must not pass as clean because its table record was not available. */
static void check_is_regional(struct scrub_run *p) {
    struct global_group group;
    if (p->reference && regions_read_group(p->reference, &group) == TC_OK &&
        group.phase != GLOBAL_REGIONAL)
        scrub__set_check(p, SCRUB_CHECK_REGIONS, NOT_RUN,
                         "the table's members are changing, or its record could not be read");
}

void scrub__check_regions(struct scrub_run *p) {
    struct regions_session *s = p->regions;
    size_t differences = 0;
    if (s == NULL) {
        check_is_regional(p);
        return;
    }
    if (p->reference == NULL || !scrub__is_clean(p, "reference")) {
        char why[sizeof s->members[0].problem];
        (void)snprintf(why, sizeof why, "the reference check is not clean: %s",
                       scrub__check_reason(p, "reference"));
        regions_exclude(&s->members[0], why);
    }
    if (regions_can_compare(s))
        differences = regions_compare(&(struct regions_comparison){
            .session = s,
            .reference = p->reference,
            .range = {proto_slice(p->partition->start), proto_slice(p->partition->end)},
            .reference_rows = p->reference_copy.item_count,
            .request_keys = REGIONS_REQUEST_KEYS,
            .on_key = report_key,
            .on_range = report_range,
            .user = p});
    regions_release(s);
    set_check(p, differences);
}
