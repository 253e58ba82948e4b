#include "jobs/runner/draft.h"

#include "base/bytes.h"

#include <inttypes.h>
#include <stdio.h>

#define DRAFT ".draft-" /* imports skip names that begin with a dot */
#define DATA  "data/"

struct name {
    char text[2 * TRANSFER_NAME_BYTES_MAX + 32];
};

void draft_init(struct draft *d, struct transfer_place *place, const char *prefix, const char *id) {
    d->place = place;
    (void)snprintf(d->dir, sizeof d->dir, "%s%s" TRANSFER_FOLDER "%s/", prefix,
                   transfer_prefix_separator(prefix), id);
}

static struct name name_of(const struct draft *d, uint64_t number) {
    struct name name;
    (void)snprintf(name.text, sizeof name.text, "%s" DRAFT "%" PRIu64, d->dir, number);
    return name;
}

tc_err draft_save(const struct draft *d, uint64_t number, const struct transfer_export *out) {
    return transfer_place_write(d->place, name_of(d, number).text, transfer_export_files(out));
}

tc_err draft_resume(const struct draft *d, const Tercet__Pb__ExportRecord *e,
                    struct transfer_export *out) {
    struct tc_buf files = {0};
    if (e->draft == 0)
        return TC_ENOTFOUND;
    tc_err err = transfer_place_read_all(d->place, name_of(d, e->draft).text,
                                         TRANSFER_FILE_BYTES_MAX, &files);
    if (err == TC_OK && transfer_export_resume(out, tc_buf_slice(&files), e->bytes) != TC_OK)
        err = TC_ENOTFOUND;
    tc_buf_deinit(&files);
    return err;
}

struct cleanup {
    const struct draft *draft;
    struct tc_slice listed;
    struct tc_buf names; /* names to remove, each terminated by a zero byte */
};

static void collect_obsolete(void *user, const char *name, uint64_t size_bytes) {
    struct cleanup *c = user;
    size_t dir_len = strlen(c->draft->dir);
    (void)size_bytes;
    if (strncmp(name, c->draft->dir, dir_len) != 0)
        return;
    const char *own = name + dir_len, *file = strrchr(name, '/') + 1;
    bool unlisted =
        strncmp(own, DATA, strlen(DATA)) == 0 && !tc_slice_contains(c->listed, tc_slice_str(file));
    if (unlisted || strncmp(own, DRAFT, strlen(DRAFT)) == 0)
        tc_buf_append(&c->names, name, strlen(name) + 1);
}

void draft_clean(const struct draft *d, const struct transfer_export *out) {
    struct cleanup c = {.draft = d, .listed = transfer_export_files(out)};
    TC_IGNORE(transfer_place_list(d->place, d->dir, collect_obsolete, &c));
    for (size_t at = 0; at < c.names.len; at += strlen((const char *)c.names.data + at) + 1)
        TC_IGNORE(transfer_place_remove(d->place, (const char *)c.names.data + at));
    tc_buf_deinit(&c.names);
}
