/* Runs IAM calls on the identity thread. Every call first refreshes the view, so it sees all
 * earlier changes, whichever router made them.
 *
 * The steps return TC_OK if the call can continue, TC_EEND if the reply already has an error, and
 * otherwise an error of the registry. TC_ESTALE starts the call again. */
#include "router/identity/identity_private.h"

#include "core/cluster/format_levels.h"
#include "iam/actions.h"
#include "proto/arena.h"

#include <time.h>

#define MS_NS UINT64_C(1000000)

enum {
    ATTEMPTS_MAX = 12,
    BACKOFF_STEP_MS = 10,
    /* From reading the head to the last write. A recovery of the system tables takes longer. */
    WRITE_DEADLINE_MS = 3000,
    QUEUED_MS_MAX = 20000, /* after that, the client may have given up and changed its mind */
};

static tc_err reject(struct identity__call *c, enum iam_error error, const char *message) {
    (void)iam_reply_fail(&c->reply, error, "%s", message);
    return TC_EEND;
}

static tc_err read_version(struct identity *id, const char *kind, const char *name,
                           uint64_t *ret_version) {
    struct tc_arena arena = {0};
    struct system_record record;
    const tc_err err = catalog_io_get(&id->registry.tables, kind, name, &arena, &record);
    *ret_version = record.version;
    tc_arena_deinit(&arena);
    return err;
}

/* A new cluster records its format level just before its first directory. */
static tc_err require_format_level(struct identity__call *c) {
    uint64_t directory, level;
    TC_TRY(read_version(c->identity, SYSTEM_KIND_DIRECTORY, "nodes", &directory));
    TC_TRY(read_version(c->identity, SYSTEM_KIND_LEVEL, "formats", &level));
    if (level == 0 && directory == 0)
        return reject(c, IAM_SERVICE_UNAVAILABLE,
                      "The cluster is still starting; retry the request");
    if (level < FORMAT_LEVEL_IDENTITIES)
        return reject(c, IAM_UNSUPPORTED,
                      "IAM changes require format level 3; an operator must upgrade every node and "
                      "run `tercet upgrade finalize`");
    return TC_OK;
}

static tc_err create_ring(struct identity__call *c) {
    struct identity *id = c->identity;
    struct tc_buf wrapped = {0};
    TC_TRY(require_format_level(c));
    const uint64_t since_ns = daemon_now_ns();
    const bool is_created = identity_key_service_create(id->key_service, &wrapped);
    identity__trace_wait(c, "wait for the key service", since_ns);
    if (!is_created)
        return reject(
            c, IAM_SERVICE_UNAVAILABLE,
            "The router cannot use its root key; retry the request, or see the router's log");
    const tc_err err = registry_put_ring(&id->registry, tc_buf_slice(&wrapped));
    tc_buf_deinit(&wrapped);
    return err == TC_OK || err == TC_ESTALE ? TC_ESTALE : TC_EUNAVAILABLE;
}

/* Return the second entity that a call names, for the audit log. */
static struct tc_slice target_of(const struct form *form) {
    static const char *const names[] = {"AccessKeyId", "PermissionsBoundary", "PolicyArn",
                                        "PolicyName",  "NewUserName",         "NewGroupName"};
    for (size_t i = 0; i < sizeof names / sizeof *names; i++)
        if (form_get(form, names[i]))
            return tc_slice_str(form_get(form, names[i]));
    const char *member = form_get(form, "GroupName") ? form_get(form, "UserName") : NULL;
    return member ? tc_slice_str(member) : TC_SLICE_EMPTY;
}

static struct tc_slice newest_key_id(struct identity__call *c, struct iam_record user) {
    const Tercet__Pb__IamEntity *e =
        proto_arena_unpack(&c->arena, &tercet__pb__iam_entity__descriptor, user.data);
    return tc_slice_str(e->keys[e->n_keys - 1]->id);
}

static tc_err commit(struct identity__call *c, struct iam_record change) {
    struct identity *id = c->identity;
    const uint64_t began_ms = identity__now_ms();
    c->may_have_effect = true;
    if (strcmp(c->action, "CreateAccessKey") == 0)
        c->audit.target = newest_key_id(c, change);
    TC_TRY(registry_put(&id->registry, change.name, change.data));
    return identity__confirm(id, began_ms);
}

static tc_err run_action(struct identity__call *c, const struct iam_caller *caller) {
    const struct identity_view *view = c->identity->view;
    const struct iam_call call = {.caller = caller,
                                  .form = &c->form,
                                  .origin = c->origin,
                                  .random = crypto_random_system(),
                                  .ring = view->lacks_ring ? NULL : view->ring};
    struct iam_outcome outcome;
    iam_run(&call, &outcome);
    c->audit.resource = tc_arena_dup(&c->arena, tc_slice_str(outcome.resource));
    c->audit.target = target_of(&c->form);
    const tc_err err = outcome.change.name.len > 0 ? commit(c, outcome.change) : TC_OK;
    if (err == TC_OK) {
        c->reply = outcome.reply;
        outcome.reply = (struct iam_reply){0};
    }
    iam_outcome_deinit(&outcome);
    return err;
}

static tc_err run_as_root(struct identity__call *c) {
    struct identity *id = c->identity;
    const bool writes = iam_action_writes(c->action);
    /* A trigger may have created the ring. Existing keys can be revoked even without it. */
    if (writes && id->config.root == NULL &&
        (id->view->is_empty || id->registry.head->ring.len == 0))
        return reject(c, IAM_UNSUPPORTED,
                      "IAM changes require a root key, which encrypts the secrets of access keys; "
                      "an operator must start every router with --root-key");
    if (writes && id->registry.head->ring.len == 0)
        return create_ring(c);
    struct iam_caller *root = iam_caller_new(id->view->account, NULL);
    const tc_err err = run_action(c, root);
    iam_caller_free(root);
    return err;
}

/* The signature was checked against an older view, and the key may have been revoked since. */
static tc_err run_as_signer(struct identity__call *c, const struct identity_credential *signer) {
    const struct identity_claim claim = {
        .key_id = signer->key_id, .token = signer->token, .now_ms = c->origin.now_ms};
    struct identity_credential *current;
    if (signer->token.len > 0 && signer->caller->entity->kind == IAM_USER)
        return reject(c, IAM_INVALID_CLIENT_TOKEN,
                      "Credentials from GetSessionToken cannot call IAM.");
    if (identity_credential_new(c->identity->view, &claim, &current) != IDENTITY_VALID)
        return reject(c, IAM_INVALID_CLIENT_TOKEN, IDENTITY__INVALID_TEXT);
    const tc_err err = run_action(c, current->caller);
    identity_credential_unref(current);
    return err;
}

static tc_err attempt(struct identity__call *c) {
    struct identity *id = c->identity;
    if (id->failed_ns > c->req->started_ns)
        return TC_EUNAVAILABLE; /* during an outage, the queued calls share one timeout */
    if (daemon_now_ns() > c->req->started_ns + QUEUED_MS_MAX * MS_NS)
        return TC_EBUSY;
    id->route.write_deadline_ns = daemon_now_ns() + WRITE_DEADLINE_MS * MS_NS;
    TC_TRY(identity__refresh(id));
    return c->req->caller ? run_as_signer(c, c->req->caller_hold) : run_as_root(c);
}

/* Wait for a random time, so that routers which collide do not do so again. */
static void back_off(const struct identity__call *c, unsigned attempts) {
    const uint64_t since_ns = daemon_now_ns();
    uint32_t random;
    crypto_random_fill(crypto_random_system(), &random, sizeof random);
    const struct timespec pause = {.tv_nsec =
                                       (long)(random % (BACKOFF_STEP_MS * MS_NS * attempts))};
    (void)nanosleep(&pause, NULL);
    identity__trace_wait(c, "wait to retry", since_ns);
}

void identity__run_iam(struct identity__call *c) {
    tc_err err = attempt(c);
    for (unsigned attempts = 1; err == TC_ESTALE && attempts < ATTEMPTS_MAX; attempts++) {
        back_off(c, attempts);
        err = attempt(c);
    }
    if (err == TC_ESTALE || err == TC_EBUSY)
        (void)reject(c, IAM_THROTTLING, "Rate exceeded");
    else if (err == TC_ELIMIT)
        (void)reject(c, IAM_LIMIT_EXCEEDED,
                     "The identities would exceed their size limit; delete unused policies or "
                     "policy versions");
    else if (err == TC_EUNKNOWN)
        (void)reject(c, IAM_SERVICE_FAILURE,
                     "The system tables did not respond; the change may or may not take effect");
    else if (err == TC_ECORRUPT)
        (void)reject(c, IAM_SERVICE_FAILURE,
                     "The identity records in the system tables are damaged");
    else if (err != TC_OK && err != TC_EEND)
        (void)reject(c, IAM_SERVICE_UNAVAILABLE,
                     "The system tables are unavailable; retry the request");
}
