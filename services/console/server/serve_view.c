/* /api/views/NAME: checks the view's permission, and then runs it or reuses its recent output. */
#include "server_private.h"

#include "console/views/list.h"
#include "daemon/worker.h"
#include "proto/arena.h"
#include "schema/arn.h"

struct row {
    const char *name;
    enum view_permission permission;
    uint64_t cache_ms;
    tc_err (*run)(struct view *v);
};

#define ROW(name, permission, cache_ms) {#name, permission, cache_ms, view_##name},
static const struct row rows[] = {VIEWS(ROW){0}};

struct rendering {
    struct job *job;
    const struct row *row;
    struct view view;
};

static bool has_addresses(const struct catalog *catalog, struct roster_members stores) {
    if (catalog->addr_count != stores.count)
        return false;
    for (size_t i = 0; i < stores.count; i++)
        if (strcmp(catalog->addrs[i], stores.at[i].address) != 0)
            return false;
    return true;
}

/* Point the worker's catalog at the current stores. */
static tc_err update_catalog(struct job *j) {
    struct worker *w = j->worker;
    const struct daemon_addrs *seeds = &j->server->config.options->storage;
    if (w->catalog.addr_count == 0)
        TC_TRY(catalog_init(&w->catalog, j->server->config.rpc, seeds->items, seeds->count));
    struct roster_members stores = roster_list(j->server->roster, ROSTER_STORES, j->arena);
    if (stores.count == 0 || has_addresses(&w->catalog, stores))
        return TC_OK;
    struct tc_arena arena = {0};
    const char **addresses = (const char **)tc_arena_calloc(&arena, stores.count, sizeof(char *));
    for (size_t i = 0; i < stores.count; i++)
        addresses[i] = proto_arena_text(&arena, tc_slice_str(stores.at[i].address));
    tc_err err = catalog_move(&w->catalog, addresses, stores.count);
    tc_arena_deinit(err == TC_OK ? &w->catalog_addresses : &arena);
    if (err == TC_OK)
        w->catalog_addresses = arena;
    return err;
}

/* The value is a string: the document, or the message of the error. */
static void render(void *user, struct cache_value *value) {
    struct rendering *r = user;
    struct tc_buf out = {0}, *problem = &r->view.problem;
    uint64_t started_ns = daemon_now_ns();
    emit_redirect(&out);
    value->err = update_catalog(r->job);
    if (value->err == TC_OK)
        value->err = r->row->run(&r->view);
    emit_redirect(NULL);
    if (value->err != TC_OK && problem->len == 0)
        tc_buf_printf(
            problem,
            "Cannot read the cluster's state: %s. See the Overview page or run `tercet status`.",
            tc_err_text(value->err));
    value->data =
        proto_arena_text(&value->arena, tc_buf_slice(value->err == TC_OK ? &out : problem));
    tc_buf_deinit(&out);
    tc_buf_deinit(problem);
    daemon_metric_observe_in(r->job->server->config.metrics->view_seconds, r->row->name, NULL,
                             daemon_now_ns() - started_ns);
}

static void respond_from_cache(struct rendering *r) {
    struct job *j = r->job;
    struct tc_buf key = {0};
    tc_buf_printf(&key, "view %s %d %d ", r->row->name, r->view.shows_keys,
                  r->view.shows_all_tables);
    tc_buf_append_slice(&key, j->http->head->query);
    const struct cache_request request = {tc_buf_slice(&key), r->row->cache_ms, render, r};
    const struct cache_value *value = cache_get(j->server->cache, &request, &j->holds);
    tc_buf_deinit(&key);
    if (value->err == TC_OK)
        tc_buf_append_str(&j->http->answer, value->data);
    else if (value->err == TC_EINVAL)
        job_fail(j, failure_invalid(value->data));
    else if (value->err == TC_ENOTFOUND)
        job_fail(j, (struct failure){404, "ResourceNotFoundException", value->data});
    else
        job_fail(j, failure_unavailable(value->data));
}

static struct view view_for(struct job *j) {
    const struct server_config *config = &j->server->config;
    return (struct view){
        .arena = j->arena,
        .rpc = config->rpc,
        .roster = j->server->roster,
        .catalog = &j->worker->catalog,
        .deployment = &j->server->deployment,
        .cluster = config->daemon->common.cluster,
        .region = config->options->region,
        .local = config->options->local,
        .tls_cert = config->daemon->tls.tls_cert,
        .tls_ca = config->daemon->tls.tls_ca,
        .cache = j->server->cache,
        .holds = &j->holds,
    };
}

/* Returns NULL, or what is wrong. An ARN is rejected, so that the router and the view cannot
 * disagree on which table is meant. */
static const char *read_query(struct rendering *r) {
    struct view *v = &r->view;
    const char *problem = NULL;
    if (form_parse(r->job->http->head->query, v->arena, &v->query, &problem) != TC_OK)
        return problem;
    if (r->row->permission == VIEW_CLUSTER)
        return NULL;
    v->table = form_get(&v->query, "table");
    return v->table && api_is_name(tc_slice_str(v->table))
               ? NULL
               : "The parameter 'table' must be the name of a table.";
}

void serve_view(struct job *j) {
    struct rendering r = {j, rows, view_for(j)};
    while (r.row->name && strcmp(r.row->name, j->name) != 0)
        r.row++;
    if (r.row->name == NULL) {
        job_fail(j, (struct failure){404, "NotFound", "There is no such view."});
        return;
    }
    const char *problem = read_query(&r);
    if (problem) {
        job_fail(j, failure_invalid(problem));
        return;
    }
    const struct permit *permit = permit_view(j, r.view.table);
    if (permit == NULL)
        return;
    r.view.shows_keys = r.row->permission == VIEW_TABLE_KEYS && permit->may_scan;
    r.view.shows_all_tables = r.row->permission == VIEW_CLUSTER || permit->may_view_cluster;
    respond_from_cache(&r);
}
