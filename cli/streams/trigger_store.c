#include "trigger_store.h"

#include "base/minmax.h"
#include "cli/common/root_key.h"
#include "core/cluster/format_levels.h"
#include "env/posix/millis.h"
#include "iam/admin/admin.h"
#include "proto/bytes.h"
#include "rpc/target.h"
#include "schema/capture.h"
#include "stream/trigger/secrets.h"

#include <stdarg.h>
#include <stdio.h>

enum {
    CLOCK_DEADLINE_MS = 1000,
};

__attribute__((format(printf, 1, 2))) static bool fail(const char *format, ...) {
    va_list args;
    va_start(args, format);
    fputs("tercet trigger: ", stderr);
    vfprintf(stderr, format, args);
    fputs("\n", stderr);
    va_end(args);
    return false;
}

static const struct system_record *find_record(const struct catalog_records *all,
                                               const char *name) {
    for (size_t i = 0; i < all->count; i++)
        if (tc_slice_eq(all->at[i].name, tc_slice_str(name)))
            return &all->at[i];
    return NULL;
}

static bool choose_stream(const struct view *v, Tercet__Pb__TriggerRecord *d) {
    const struct system_record *r = find_record(&v->records.tables, d->table);
    Tercet__Pb__TableDescriptor *table =
        r ? tercet__pb__table_descriptor__unpack(NULL, r->data.len, r->data.data) : NULL;
    if (table == NULL)
        return fail(r ? "the record of table '%s' is damaged"
                      : "there is no table '%s'; `tercet tables` lists them",
                    d->table);
    bool enabled = false;
    for (size_t i = 0; i < table->n_captures; i++) {
        const Tercet__Pb__Capture *c = table->captures[i];
        if (c->kind == TERCET__PB__CAPTURE_KIND__CAPTURE_STREAM && schema_wants_capture(table, c)) {
            d->first_capture_id = c->id;
            enabled = c->state == TERCET__PB__CAPTURE_STATE__CAPTURE_ENABLED;
        }
    }
    tercet__pb__table_descriptor__free_unpacked(table, NULL);
    if (d->first_capture_id == 0)
        return fail(
            "table '%s' has no stream; enable one with the StreamSpecification of UpdateTable",
            d->table);
    return enabled ||
           fail("the stream of '%s' is still being enabled; wait until the table is ACTIVE",
                d->table);
}

/* Return the time on the slowest clock of the storage nodes, or 0 if none responds. Their clocks
 * date the records, and this machine's may differ. */
static uint64_t read_cluster_ms(const struct cluster *c) {
    Tercet__Pb__ReadLogRequest request = TERCET__PB__READ_LOG_REQUEST__INIT;
    const uint64_t began_ms = posix_mono_ms();
    uint64_t slowest_ms = UINT64_MAX; /* as of began_ms */
    request.group_id = SYSTEM_GID;
    for (size_t i = 0; i < c->storage_count; i++) {
        if (c->reports[i] == NULL)
            continue;
        Tercet__Pb__ReadLogReply *reply;
        /* A store that lacks the group responds with an error, and still reports its time. */
        TC_IGNORE(proto_call_read_log(rpc_target(c->rpc, c->storage[i], CLOCK_DEADLINE_MS),
                                      &request, &reply));
        if (reply && reply->now_ms)
            slowest_ms = min_u64(slowest_ms, reply->now_ms - (posix_mono_ms() - began_ms));
        tercet__pb__read_log_reply__free_unpacked(reply, NULL);
    }
    return slowest_ms == UINT64_MAX ? 0 : slowest_ms + (posix_mono_ms() - began_ms);
}

/* Records are dated in whole seconds. LATEST is therefore the next second, and the command waits
 * until that second has begun on every node. */
static bool choose_start(const struct view *v, struct trigger_request *r) {
    Tercet__Pb__TriggerRecord *d = &r->definition;
    if (d->table[0] && !choose_stream(v, d))
        return false;
    d->created_ms = read_cluster_ms(v->cluster);
    if (d->created_ms == 0)
        return fail("no storage node reported the time; check `tercet status` and try again");
    if (r->latest) {
        d->start_s = d->created_ms / 1000 + 1;
        posix_sleep_ms(d->start_s * 1000 - d->created_ms + 1);
    }
    return true;
}

static bool keep_start(const struct system_record *record, struct trigger_request *r) {
    Tercet__Pb__TriggerRecord *d = &r->definition;
    Tercet__Pb__TriggerRecord *old =
        tercet__pb__trigger_record__unpack(NULL, record->data.len, record->data.data);
    if (old == NULL)
        return fail("the record of '%s' is damaged; delete the trigger and create it again",
                    r->name);
    bool same_table = strcmp(old->table, d->table) == 0;
    d->id = old->id;
    d->created_ms = old->created_ms;
    d->first_capture_id = old->first_capture_id;
    d->start_s = old->start_s;
    tercet__pb__trigger_record__free_unpacked(old, NULL);
    return same_table || fail("--replace cannot change the table; create another trigger instead");
}

/* Without a root key, the secrets are stored like any other data. */
static bool encrypt_secrets(struct view *v, struct trigger_request *r) {
    struct crypto_root *root;
    struct crypto_ring *ring = NULL;
    struct tc_buf why = {0};
    if (!cli_root_key_open(r->root_key, v->cluster->config, v->cluster->local_directory, &root))
        return false;
    tc_err err = root ? identity_admin_create(&v->records.catalog, root, &why) : TC_OK;
    if (err == TC_OK)
        err = identity_admin_open(&v->records.catalog, root, &ring, &why);
    const bool stays_plain = root == NULL && err == TC_ENOTFOUND;
    if (err == TC_OK)
        trigger_secrets_encrypt(&r->definition, ring, crypto_random_system(), &v->records.arena);
    else if (stays_plain)
        fputs("tercet trigger: warning: without --root-key, anyone who can read the system tables "
              "can read the trigger's secrets\n",
              stderr);
    else
        (void)fail("cannot encrypt the trigger's secrets: %.*s", TC_SLICE_ARGS(tc_buf_slice(&why)));
    tc_buf_deinit(&why);
    crypto_ring_free(ring);
    crypto_root_free(root);
    return err == TC_OK || stays_plain;
}

bool trigger_store(struct view *v, struct trigger_request *r) {
    if (v->records.format_level < FORMAT_LEVEL_STREAMS)
        return fail("triggers need format level 3; run `tercet upgrade finalize` first");
    struct catalog_records all = {0};
    tc_err err = catalog_read(&v->records.catalog, SYSTEM_KIND_TRIGGER, &v->records.arena, &all);
    if (err != TC_OK)
        return fail("could not read the triggers: %s; try again", tc_err_text(err));
    const struct system_record *old = find_record(&all, r->name);
    if (old && !r->replace)
        return fail("'%s' exists already; add --replace to change it and keep its position",
                    r->name);
    if (!old && r->replace)
        return fail("there is no trigger '%s' to replace; `tercet trigger list` lists them",
                    r->name);
    if (!old && all.count >= TRIGGER_COUNT_MAX)
        return fail("a cluster can have at most %d triggers; delete one first", TRIGGER_COUNT_MAX);
    if (!(old ? keep_start(old, r) : choose_start(v, r)))
        return false;
    if (trigger_has_secrets(&r->definition) && !encrypt_secrets(v, r))
        return false;
    struct tc_buf data = {0};
    proto_append(&data, &r->definition.base);
    const uint64_t version = old ? old->version : 0;
    const struct system_record record = {.kind = TC_SLICE_LIT(SYSTEM_KIND_TRIGGER),
                                         .name = tc_slice_str(r->name),
                                         .version = version + 1,
                                         .data = tc_buf_slice(&data)};
    err = catalog_write(&v->records.catalog, &record, version);
    tc_buf_deinit(&data);
    return err == TC_OK ||
           fail("could not store the trigger: %s; check `tercet trigger list` and try again",
                tc_err_text(err));
}
