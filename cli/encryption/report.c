#include "report.h"

#include "cli/common/printable.h"
#include "cluster/emit/emit.h"

/* One key ring and the data that it encrypts. */
struct row {
    const char *kind, *name;
    bool is_known;
    uint32_t oldest, newest;
    bool has_plain_data;
    uint64_t files_left;
    const char *wrapped_by;
};

static struct row store_row(const struct encryption_store *store) {
    const Tercet__Pb__StoreEncryption *r = store->report;
    if (r == NULL)
        return (struct row){.kind = "store", .name = store->name};
    return (struct row){.kind = "store",
                        .name = store->name,
                        .is_known = true,
                        .oldest = r->oldest_generation,
                        .newest = r->generation,
                        .has_plain_data = r->oldest_generation == 0,
                        .files_left = encryption_files_left(store),
                        .wrapped_by = r->wrapped_by};
}

static struct row shared_row(const char *name, const struct crypto_ring_info *ring) {
    return (struct row){.kind = name,
                        .name = name,
                        .is_known = true,
                        .oldest = ring->oldest,
                        .newest = ring->newest,
                        .wrapped_by = ring->wrapped_by};
}

static void for_each_row(const struct encryption_state *s, void (*print)(struct row row)) {
    for (size_t i = 0; i < s->store_count; i++)
        print(store_row(&s->stores[i]));
    struct row archive = shared_row("archive", &s->archive.ring);
    archive.is_known = !s->archive_problem[0];
    archive.has_plain_data = !s->archive.is_complete;
    if (s->has_archive)
        print(archive);
    if (s->identities.newest > 0)
        print(shared_row("identities", &s->identities));
}

static void emit_row(struct row row) {
    emit_object(NULL);
    emit_text("kind", row.kind);
    emit_text("name", row.name);
    emit_bool("known", row.is_known);
    if (row.is_known) {
        emit_uint("generation", row.newest);
        emit_uint("oldest_generation", row.oldest);
        emit_bool("plain_data", row.has_plain_data);
        emit_uint("files_left", row.files_left);
        emit_text("wrapped_by", row.wrapped_by);
    }
    emit_end();
}

static void print_row(struct row row) {
    if (!row.is_known)
        printable_fprintf(stdout, "%-20s %10s\n", row.name, "unknown");
    else
        printable_fprintf(stdout, "%-20s %10u  %-10s  %s\n", row.name, row.newest,
                          row.has_plain_data ? "yes" : "none",
                          row.wrapped_by[0] ? row.wrapped_by : "-");
}

static const char *next_sentence(struct tc_slice *list) {
    return (const char *)tc_slice_cut(list, 0).data;
}

static void print_json(const struct encryption_state *s, struct tc_slice pending) {
    emit_object(NULL);
    emit_bool("enabled", s->generation > 0);
    emit_bool("plain_data", !encryption_is_everywhere(s));
    emit_text("root_key", encryption_root_key(s));
    emit_array("pending");
    while (pending.len > 0)
        emit_text(NULL, next_sentence(&pending));
    emit_end();
    emit_array("rings");
    for_each_row(s, emit_row);
    emit_end();
    emit_end();
}

static void print_text(const struct encryption_state *s, struct tc_slice pending) {
    struct tc_slice keys = tc_slice_str(encryption_root_key(s));
    if (s->generation == 0)
        printf("Encryption at rest is off. To turn it on, %srun `tercet encryption enable`.\n",
               keys.len ? "" : "restart the daemons with --root-key and ");
    else
        printf("Encryption at rest is on, %s.\n", encryption_is_everywhere(s)
                                                      ? "and no plain data is left"
                                                      : "but plain data may be left");
    if (tc_slice_eq(tc_slice_cut(&keys, ','), TC_SLICE_LIT(CRYPTO_DEVELOPMENT_KEY_NAME)))
        printf("The root key is the published development key, which protects nothing.\n");
    printf("\n%-20s %10s  %-10s  %s\n", "KEY RING", "GENERATION", "PLAIN DATA", "WRAPPED BY");
    for_each_row(s, print_row);
    if (pending.len > 0)
        printf("\n");
    while (pending.len > 0)
        printable_fprintf(stdout, "Pending: %s\n", next_sentence(&pending));
}

bool encryption_report(const struct encryption_state *s, bool json) {
    struct tc_buf pending = {0};
    encryption_list_pending(s, ENCRYPTION_EVERYTHING, &pending);
    (json ? print_json : print_text)(s, tc_buf_slice(&pending));
    bool is_done = s->generation > 0 && pending.len == 0;
    tc_buf_deinit(&pending);
    return is_done;
}
