/* Puts the exports among an import's files in order, and checks that they form a chain. */
#include "import.h"

#include "base/alloc.h"
#include "base/map.h"
#include "cli/common/printable.h"

#define SHARED_DATA TRANSFER_FOLDER "data/"

/* A shell pattern for all exports also matches the data directory that the incremental ones share.
 * Drop those files, because the manifests already list them in the right order. */
static tc_err drop_shared_data(struct import_files *f, struct tc_buf *why) {
    struct tc_map listed = {0};
    size_t kept = 0;
    for (size_t i = 0; i < f->count; i++)
        if (f->files[i].incremental)
            tc_map_put(&listed, tc_slice_str(f->files[i].name), f);
    for (size_t i = 0; i < f->count; i++) {
        const struct import_file file = f->files[i];
        const struct tc_slice name = tc_slice_str(file.name);
        const bool shared = file.link == 0 && tc_slice_has_prefix(name, TC_SLICE_LIT(SHARED_DATA));
        if (shared && tc_map_get(&listed, name) != NULL) {
            f->bytes -= file.bytes;
            free(file.name);
            free(file.label);
            continue;
        }
        if (shared && why->len == 0)
            tc_buf_printf(why,
                          "%s belongs to none of the given exports; add its export, or leave "
                          "out " SHARED_DATA,
                          file.label);
        f->files[kept++] = file;
    }
    f->count = kept;
    tc_map_deinit(&listed);
    return why->len == 0 ? TC_OK : TC_EINVAL;
}

/* Put the exports' files first, in the order of f->links. Other files follow as they were given. */
static void reorder_files(struct import_files *f) {
    struct import_file *ordered = tc_calloc(f->count + 1, sizeof *ordered);
    size_t count = 0;
    for (size_t k = 0; k <= f->link_count; k++)
        for (size_t i = 0; i < f->count; i++)
            if (f->files[i].link == (k < f->link_count ? f->links[k].position : 0))
                ordered[count++] = f->files[i];
    free(f->files);
    f->files = ordered;
    fprintf(stderr, "applying the exports in the order of their times, before any other files:\n");
    for (size_t k = 0; k < f->link_count; k++)
        printable_fprintf(stderr, "  %s\n", f->links[k].label);
}

static void print_caveats(const struct import_files *f) {
    const struct transfer_link *first = &f->links[0];
    if (first->incremental && first->from_ms > 0) {
        struct tc_buf time = {0};
        transfer_put_time(&time, first->from_ms);
        printable_fprintf(
            stderr,
            "%s: no full export was given, so the table must already have the items as of %.*s\n",
            first->label, TC_SLICE_ARGS(tc_buf_slice(&time)));
        tc_buf_deinit(&time);
    }
    for (size_t k = 0; k < f->link_count; k++) {
        const struct transfer_link *link = &f->links[k];
        if (!transfer_link_same_table(first, link))
            printable_fprintf(stderr, "%s: merging an export of another table than %s\n",
                              link->label, first->label);
        if (link->filter != 0)
            printable_fprintf(
                stderr, "%s: the export has a filter or projection, so %s\n", link->label,
                link->incremental ? "items that no longer match it keep their old values"
                                  : "it may lack items or attributes");
    }
}

bool import_chain_order(struct import_files *f) {
    struct tc_buf why = {0};
    if (f->link_count == 0)
        return true;
    if (transfer_chain_order(f->links, f->link_count, &why) != TC_OK ||
        drop_shared_data(f, &why) != TC_OK) {
        printable_fprintf(stderr, "tercet import: %.*s\n", TC_SLICE_ARGS(tc_buf_slice(&why)));
        fprintf(stderr, "Nothing was imported. --no-chain-check applies the files as given.\n");
        tc_buf_deinit(&why);
        return false;
    }
    bool moved = false;
    for (size_t k = 0; k < f->link_count; k++)
        moved |= f->links[k].position != k + 1;
    if (moved)
        reorder_files(f);
    print_caveats(f);
    return true;
}
