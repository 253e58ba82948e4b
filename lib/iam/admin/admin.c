#include "iam/admin/admin.h"

#include "iam/registry/registry.h"
#include "proto/bytes.h"

enum {
    ATTEMPTS_MAX = 20,
};

enum ring_change {
    RING_CREATE,
    RING_ROTATE,
    RING_REWRAP,
    RING_RESET,
};

static tc_err read_records(void *user, const char *kind, const char *first, const char *last,
                           struct tc_arena *arena, struct catalog_records *ret_records) {
    return catalog_read_between(user, kind, tc_slice_str(first), tc_slice_str(last), arena,
                                ret_records);
}

static tc_err put_record(void *user, const struct system_record *record, uint64_t expected) {
    return catalog_write(user, record, expected);
}

static void open_registry(struct registry *r, struct catalog *catalog) {
    const struct catalog_io tables = {.read = read_records, .write = put_record, .user = catalog};
    registry_init(r, tables, crypto_random_system());
}

static tc_err explain(tc_err err, const char *verb, struct tc_buf *ret_why) {
    if (err != TC_OK)
        tc_buf_printf(ret_why, "cannot %s the identity ring in the system tables: %s", verb,
                      tc_err_text(err));
    return err;
}

static tc_err read_ring(struct registry *r, struct tc_buf *ret_why) {
    TC_TRY(explain(registry_refresh(r), "read", ret_why));
    return r->head->ring.len > 0 ? TC_OK : TC_ENOTFOUND;
}

static tc_err unwrap_ring(struct registry *r, const struct crypto_root *root,
                          struct crypto_ring **ret_ring, struct tc_buf *ret_why) {
    TC_TRY(read_ring(r, ret_why));
    return crypto_ring_unwrap(proto_slice(r->head->ring), CRYPTO_RING_IDENTITY, root, ret_ring,
                              ret_why);
}

/* Replace the ring that `r` holds. The key service may have taken a while, so concurrent changes to
 * the records are tolerated. Returns TC_ESTALE if the ring itself has changed. */
static tc_err replace_ring(struct registry *r, struct tc_slice wrapped,
                           const Tercet__Pb__IdentityRetirement *retirement) {
    struct tc_buf old = {0};
    tc_buf_append_slice(&old, proto_slice(r->head->ring));
    tc_err err = TC_ESTALE;
    for (int i = 0; err == TC_ESTALE && i < ATTEMPTS_MAX; i++) {
        err = registry_refresh(r);
        if (err == TC_OK && !tc_slice_eq(proto_slice(r->head->ring), tc_buf_slice(&old)))
            err = TC_ESTALE;
        if (err != TC_OK)
            break;
        err = registry_put_rotated_ring(r, wrapped, retirement);
    }
    tc_buf_deinit(&old);
    return err;
}

/* An unreachable key service does not show that the key is lost. */
static tc_err replacement_ring(struct registry *r, const struct crypto_root *root,
                               struct crypto_ring **ret_ring, struct tc_buf *ret_why) {
    struct crypto_ring_info lost;
    const size_t why_len = ret_why->len;
    const tc_err err = unwrap_ring(r, root, ret_ring, ret_why);
    if (err == TC_OK) {
        tc_buf_append_str(ret_why, "the root key unwraps it, so it needs no reset");
        return TC_EINVAL;
    }
    if (err != TC_EKEY)
        return err;
    ret_why->len = why_len;
    TC_TRY(explain(crypto_ring_inspect(proto_slice(r->head->ring), &lost), "decode", ret_why));
    *ret_ring = crypto_ring_new(CRYPTO_RING_IDENTITY, r->random);
    while (crypto_ring_newest(*ret_ring) <= lost.newest)
        TC_TRY(explain(crypto_ring_rotate(*ret_ring, r->random), "reset", ret_why));
    crypto_ring_drop_before(*ret_ring, crypto_ring_newest(*ret_ring));
    return TC_OK;
}

static tc_err next_ring(struct registry *r, const struct crypto_root *root, enum ring_change change,
                        struct crypto_ring **ret_ring, struct tc_buf *ret_why) {
    if (change == RING_RESET)
        return replacement_ring(r, root, ret_ring, ret_why);
    if (change != RING_CREATE) {
        TC_TRY(unwrap_ring(r, root, ret_ring, ret_why));
        return change == RING_ROTATE
                   ? explain(crypto_ring_rotate(*ret_ring, r->random), "rotate", ret_why)
                   : TC_OK;
    }
    const tc_err err = read_ring(r, ret_why);
    if (err != TC_ENOTFOUND)
        return err == TC_OK ? TC_EEXISTS : err;
    *ret_ring = crypto_ring_new(CRYPTO_RING_IDENTITY, r->random);
    return TC_OK;
}

static tc_err change_ring(struct catalog *catalog, const struct crypto_root *root,
                          enum ring_change change, uint64_t sessions_end_ms,
                          struct tc_buf *ret_why) {
    struct registry r;
    struct crypto_ring *ring = NULL;
    struct tc_buf wrapped = {0};
    open_registry(&r, catalog);
    tc_err err = next_ring(&r, root, change, &ring, ret_why);
    if (err == TC_OK)
        err = crypto_ring_wrap(ring, crypto_root_for(root, proto_slice(r.head->ring)), r.random,
                               &wrapped, ret_why);
    if (err == TC_OK) {
        Tercet__Pb__IdentityRetirement retirement = TERCET__PB__IDENTITY_RETIREMENT__INIT;
        retirement.generation = crypto_ring_newest(ring) - 1;
        retirement.sessions_end_ms = sessions_end_ms;
        err = replace_ring(&r, tc_buf_slice(&wrapped),
                           sessions_end_ms == UINT64_MAX ? NULL : &retirement);
        err =
            err == TC_ESTALE && change == RING_CREATE ? TC_EEXISTS : explain(err, "write", ret_why);
    }
    tc_buf_deinit(&wrapped);
    crypto_ring_free(ring);
    registry_deinit(&r);
    return err == TC_EEXISTS ? TC_OK : err;
}

tc_err identity_admin_create(struct catalog *catalog, const struct crypto_root *root,
                             struct tc_buf *ret_why) {
    return change_ring(catalog, root, RING_CREATE, UINT64_MAX, ret_why);
}

tc_err identity_admin_rotate(struct catalog *catalog, const struct crypto_root *root,
                             uint64_t sessions_end_ms, struct tc_buf *ret_why) {
    return change_ring(catalog, root, RING_ROTATE, sessions_end_ms, ret_why);
}

tc_err identity_admin_rewrap(struct catalog *catalog, const struct crypto_root *root,
                             struct tc_buf *ret_why) {
    return change_ring(catalog, root, RING_REWRAP, UINT64_MAX, ret_why);
}

tc_err identity_admin_reset(struct catalog *catalog, const struct crypto_root *root,
                            struct tc_buf *ret_why) {
    return change_ring(catalog, root, RING_RESET, UINT64_MAX, ret_why);
}

tc_err identity_admin_inspect(struct catalog *catalog, struct crypto_ring_info *ret_info,
                              struct tc_buf *ret_why) {
    struct registry r;
    open_registry(&r, catalog);
    tc_err err = read_ring(&r, ret_why);
    if (err == TC_OK)
        err = explain(crypto_ring_inspect(proto_slice(r.head->ring), ret_info), "decode", ret_why);
    registry_deinit(&r);
    return err;
}

tc_err identity_admin_open(struct catalog *catalog, const struct crypto_root *root,
                           struct crypto_ring **ret_ring, struct tc_buf *ret_why) {
    struct registry r;
    open_registry(&r, catalog);
    const tc_err err = unwrap_ring(&r, root, ret_ring, ret_why);
    registry_deinit(&r);
    return err;
}
