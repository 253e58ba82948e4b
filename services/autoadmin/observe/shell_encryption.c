#include "shell_encryption.h"

#include "base/minmax.h"
#include "core/cluster/format_levels.h"
#include "crypto/ring.h"
#include "crypto/root.h"

/* What the reachable stores report. */
struct reported {
    uint32_t count;
    uint32_t old_count;         /* run a release without encryption */
    uint32_t keyed_count;       /* have a root key */
    uint32_t development_count; /* have the development key */
    uint64_t generation;        /* the highest */
    uint64_t rewraps;
};

static struct reported sum_reports(const struct shell_view *v) {
    struct reported all = {0};
    for (uint32_t i = 0; i < v->snapshot.node_count; i++) {
        if (v->reports[i] == NULL)
            continue;
        const Tercet__Pb__StoreEncryption *e = v->reports[i]->encryption;
        all.count++;
        all.old_count += v->reports[i]->format_level < FORMAT_LEVEL_ENCRYPTION;
        if (e == NULL)
            continue;
        all.keyed_count++;
        all.development_count += strcmp(e->root_key, CRYPTO_DEVELOPMENT_KEY_NAME) == 0;
        all.generation = max_u64(all.generation, e->generation);
        all.rewraps = max_u64(all.rewraps, e->rewraps);
    }
    return all;
}

static bool is_development(const struct shell_view *v, const struct reported *all) {
    if (all->keyed_count > 0)
        return all->development_count == all->keyed_count;
    return v->directory && v->directory->encryption && v->directory->encryption->development;
}

static uint64_t recorded(const struct shell_view *v, const char *name) {
    for (size_t i = 0; i < v->encryption_records.count; i++)
        if (tc_slice_eq(v->encryption_records.at[i].name, tc_slice_str(name)))
            return v->encryption_records.at[i].version;
    return 0;
}

/* Without a record, encrypted stores show that the cluster is new, or was restored to a time before
 * it encrypted. A stray store must not stop the keyless stores of a running cluster, however. */
Tercet__Pb__EncryptionTarget *shell_encryption_target(struct shell_view *v) {
    const struct reported all = sum_reports(v);
    uint64_t generation = recorded(v, SYSTEM_ENCRYPTION_GENERATION);
    if (generation > 0 || v->directory_version == 0 || all.keyed_count == all.count)
        generation = max_u64(generation, all.generation);
    if (generation == 0)
        return NULL;
    Tercet__Pb__EncryptionTarget *target = shell_view_alloc(v, 1, sizeof *target);
    tercet__pb__encryption_target__init(target);
    target->generation = (uint32_t)min_u64(generation, CRYPTO_RING_KEYS_MAX);
    target->rewraps = (uint32_t)max_u64(recorded(v, SYSTEM_ENCRYPTION_REWRAPS), all.rewraps);
    target->development = is_development(v, &all);
    return target;
}

/* One root key suffices, so that a node on which it was forgotten fails, instead of leaving the
 * whole cluster plain. */
bool shell_encryption_first_target(const struct shell_view *v,
                                   Tercet__Pb__EncryptionTarget *ret_target) {
    const struct reported all = sum_reports(v);
    tercet__pb__encryption_target__init(ret_target);
    ret_target->generation = 1;
    ret_target->development = is_development(v, &all);
    return all.keyed_count > 0 && all.old_count == 0;
}

static tc_err raise_record(struct catalog *c, const struct shell_view *v, const char *name,
                           uint64_t version) {
    const uint64_t before = recorded(v, name);
    const struct system_record r = {TC_SLICE_LIT(SYSTEM_KIND_ENCRYPTION), tc_slice_str(name),
                                    version, TC_SLICE_EMPTY};
    return version > before ? catalog_write(c, &r, before) : TC_OK;
}

tc_err shell_encryption_record(struct catalog *c, const struct shell_view *v) {
    if (v->encryption == NULL)
        return TC_OK;
    TC_TRY(raise_record(c, v, SYSTEM_ENCRYPTION_GENERATION, v->encryption->generation));
    return raise_record(c, v, SYSTEM_ENCRYPTION_REWRAPS, v->encryption->rewraps);
}
