#include "state.h"

#include <inttypes.h>

#define ADD(list, ...) (tc_buf_printf((list), __VA_ARGS__), tc_buf_append_u8((list), 0))

const char *encryption_root_key(const struct encryption_state *s) {
    for (size_t i = 0; i < s->store_count; i++)
        if (s->stores[i].report)
            return s->stores[i].report->root_key;
    return "";
}

bool encryption_is_everywhere(const struct encryption_state *s) {
    for (size_t i = 0; i < s->store_count; i++)
        if (s->stores[i].report == NULL || s->stores[i].report->oldest_generation == 0)
            return false;
    return s->generation > 0 && (!s->has_archive || s->archive.is_complete);
}

uint64_t encryption_files_left(const struct encryption_store *store) {
    const Tercet__Pb__StoreEncryption *r = store->report;
    return r ? r->old_segments + r->old_descriptors + r->old_trees : 0;
}

static void check_wrapping(const struct encryption_state *s, const char *owner,
                           const char *wrapped_by, struct tc_buf *list) {
    if (wrapped_by[0] && strcmp(wrapped_by, encryption_root_key(s)) != 0)
        ADD(list, "the key ring of %s is still wrapped by %s; run `tercet encryption rewrap`",
            owner, wrapped_by);
}

static void check_store_keys(const struct encryption_state *s, const struct encryption_store *store,
                             struct tc_buf *list) {
    const Tercet__Pb__StoreEncryption *r = store->report;
    if (strcmp(r->root_key, encryption_root_key(s)) != 0)
        ADD(list,
            "%s runs with another --root-key than other stores; restart them with the same one",
            store->name);
    else if (r->generation > 0 && r->rewraps < s->rewraps)
        ADD(list, "%s has yet to wrap its key ring again", store->name);
    else
        check_wrapping(s, store->name, r->wrapped_by, list);
}

static void check_store(const struct encryption_state *s, const struct encryption_store *store,
                        unsigned scopes, struct tc_buf *list) {
    const Tercet__Pb__StoreEncryption *r = store->report;
    if (r == NULL) {
        ADD(list, "%s is unreachable; start it, or remove it with `tercet drain`", store->name);
        return;
    }
    if (r->problem[0])
        ADD(list, "%s cannot change its key ring: %s", store->name, r->problem);
    if (scopes & ENCRYPTION_STORE_KEYS)
        check_store_keys(s, store, list);
    if (!(scopes & ENCRYPTION_STORE_DATA))
        return;
    if (r->generation < s->generation)
        ADD(list, "%s has yet to create generation %" PRIu64, store->name, s->generation);
    else if (r->oldest_generation < s->generation)
        ADD(list,
            "%s is rewriting %s: %" PRIu64 " log segments, %" PRIu64 " trees and %" PRIu64
            " descriptors are left",
            store->name, r->oldest_generation ? "data under an old key" : "plain data",
            r->old_segments, r->old_trees, r->old_descriptors);
}

static void check_shared_keys(const struct encryption_state *s, struct tc_buf *list) {
    check_wrapping(s, "the archive", s->archive.ring.wrapped_by, list);
    check_wrapping(s, "the identities", s->identities.wrapped_by, list);
    if (s->archive.outdated_copies + s->archive.lost_copies > 0)
        ADD(list,
            "the archive has %u outdated and %u lost copies of its key ring; run `tercet "
            "encryption rewrap`",
            s->archive.outdated_copies, s->archive.lost_copies);
}

void encryption_list_pending(const struct encryption_state *s, unsigned scopes,
                             struct tc_buf *ret_list) {
    for (size_t i = 0; i < s->store_count; i++)
        check_store(s, &s->stores[i], scopes, ret_list);
    if (scopes & ENCRYPTION_SHARED_KEYS)
        check_shared_keys(s, ret_list);
    if (s->archive_problem[0] && (scopes & (ENCRYPTION_SHARED_KEYS | ENCRYPTION_ARCHIVE_DATA)))
        ADD(ret_list, "the archive cannot be checked: %s", s->archive_problem);
    else if ((scopes & ENCRYPTION_ARCHIVE_DATA) && s->generation > 0 && s->has_archive &&
             !s->archive.is_complete)
        ADD(ret_list, "the archive may hold plain objects; run `tercet encryption enable`");
}
