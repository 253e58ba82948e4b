#include "restore/recovery/restore_identities.h"

#include "crypto/wrap.h"
#include "engine/reference/reference.h"
#include "iam/registry/registry.h"
#include "objstore/encrypted/encrypted.h"
#include "proto/arena.h"
#include "restore/recovery/reporter.h"

static Tercet__Pb__IdentityHead *unpack_head(struct tc_arena *arena, struct tc_slice packed) {
    return proto_arena_unpack(arena, &tercet__pb__identity_head__descriptor, packed);
}

/* Return the head at the end of the archive, or NULL and the reason. */
static const Tercet__Pb__IdentityHead *read_newest_head(struct cluster_restore *j,
                                                        struct tc_buf *ret_why) {
    struct reference *tables = restore_groups_rebuild(&j->groups, SYSTEM_GID, UINT64_MAX, ret_why);
    const Tercet__Pb__IdentityHead *head = NULL;
    struct tc_buf key = {0};
    struct tc_slice item;
    struct system_record record;
    if (tables == NULL)
        return NULL;
    system_key(&key, SYSTEM_KIND_IDENTITY, TC_SLICE_LIT(REGISTRY_HEAD_NAME));
    const tc_err err = reference_get(tables, tc_buf_slice(&key), &item);
    if (err != TC_OK && err != TC_ENOTFOUND)
        j->groups.local_err = err;
    if (err == TC_OK && system_decode(item, &record) == TC_OK)
        head = unpack_head(&j->arena, record.data);
    if (head == NULL)
        tc_buf_append_str(ret_why, "its record is missing or damaged");
    tc_buf_deinit(&key);
    reference_free(tables);
    return head;
}

/* A ring that was reset begins at a higher generation, and lacks the earlier keys. */
static bool is_successor(struct tc_slice next, struct tc_slice ring) {
    struct crypto_ring_info after, before;
    return !tc_slice_eq(next, ring) && crypto_ring_inspect(next, &after) == TC_OK &&
           crypto_ring_inspect(ring, &before) == TC_OK && after.oldest == before.oldest &&
           after.newest >= before.newest;
}

static bool check_root_key(const struct offline_node *n, struct tc_slice wrapped) {
    struct crypto_ring *ring = NULL;
    struct tc_buf why = {0};
    const tc_err err = crypto_ring_unwrap(wrapped, CRYPTO_RING_IDENTITY, n->root_key, &ring, &why);
    if (err != TC_OK)
        recovery_note(n->reporter,
                      "The secrets of access keys and triggers cannot be read: %.*s.\nGive that "
                      "key to the daemons, or see docs/runbooks/root-key.md if it is lost.",
                      TC_SLICE_ARGS(tc_buf_slice(&why)));
    crypto_ring_free(ring);
    tc_buf_deinit(&why);
    return err == TC_OK;
}

bool restore_identities_prepare(struct cluster_restore *j) {
    const Tercet__Pb__IdentityHead *head =
        unpack_head(&j->arena, tc_buf_slice(&j->groups.identity_head));
    struct tc_buf why = {0};
    j->identity_head = (struct system_record){0};
    if (head == NULL || head->ring.len == 0)
        return true;
    const Tercet__Pb__IdentityHead *newest = read_newest_head(j, &why);
    struct tc_slice ring = proto_slice(head->ring);
    if (newest && is_successor(proto_slice(newest->ring), ring)) {
        ring = proto_slice(newest->ring);
        j->identity_head = registry_head_with_ring(head, newest, crypto_random_system(), &j->arena);
    }
    /* Rewinding the archive would discard a newer ring that a retry may be able to read. */
    const char *unreadable = objstore_access_failure(j->node.archive);
    j->lacks_secrets = !check_root_key(&j->node, ring);
    const bool may_continue = !j->lacks_secrets || newest || (j->allows_partial && !unreadable);
    if (!may_continue && unreadable)
        recovery_error(j->node.reporter, "%s", unreadable);
    else if (!may_continue)
        recovery_error(j->node.reporter,
                       "cannot read the newest identity ring from the archive: %.*s. Add "
                       "--allow-partial to continue without it",
                       TC_SLICE_ARGS(tc_buf_slice(&why)));
    tc_buf_deinit(&why);
    return may_continue;
}

void restore_identities_report(struct cluster_restore *j) {
    const Tercet__Pb__IdentityHead *head =
        unpack_head(&j->arena, tc_buf_slice(&j->groups.identity_head));
    if (head && head->n_pages > 0)
        recovery_note(j->node.reporter,
                      "Access keys and permissions that were revoked after the restore point work "
                      "again. Find those changes in the audit log, and repeat them.");
}
