/* The functions of the service that do not block. */
#include "base/alloc.h"
#include "base/assert.h"
#include "replicator/global/link/intake.h"
#include "replicator/global/table.h"

struct global_service *global_service_new(const struct global_options *options,
                                          const struct global_env *env) {
    struct global_service *s = tc_calloc(1, sizeof *s);
    s->options = *options;
    s->env = *env;
    s->links = global_links_new(&s->env, options->memory_bytes);
    return s;
}

void global_service_stop(struct global_service *s) {
    struct tc_slice name;
    void *table;
    s->stopping = true;
    for (size_t at = 0; tc_map_next(&s->tables, &at, &name, &table);)
        global__table_close_links(table);
}

void global_service_free(struct global_service *s) {
    struct tc_slice name;
    void *table;
    if (s == NULL)
        return;
    for (size_t at = 0; tc_map_next(&s->tables, &at, &name, &table);)
        global__table_free(table);
    tc_map_deinit(&s->tables);
    global_links_free(s->links);
    membership_deinit(&s->peers);
    free(s);
}

uint64_t global_tick(struct global_service *s) {
    return global_links_tick(s->links);
}

/* The cached record may be outdated. That is safe because the groups check the epoch too. */
void global_receive(struct global_service *s, const char *from,
                    const Tercet__Pb__RegionRequest *request, global_region_done *done, void *arg) {
    struct global_table *table = tc_map_get(&s->tables, tc_slice_str(request->table));
    const Tercet__Pb__GlobalState *g =
        table && table->descriptor ? table->descriptor->global : NULL;
    const Tercet__Pb__GlobalMember *sender =
        g && g->config->id == request->id ? schema_member_in(g, from) : NULL;
    if (sender && sender->number == request->rows->from && !s->stopping &&
        global_state_replicates(g) && request->rows->epoch == g->config->epoch) {
        global_intake(s->links, table->descriptor, from, request->rows, done, arg);
        return;
    }
    if (sender && request->rows->epoch > g->accepts_epoch)
        global__table_refresh(table);
    char problem[] = "the region does not share this table with the sender in this epoch";
    Tercet__Pb__RegionReply reply = TERCET__PB__REGION_REPLY__INIT;
    reply.problem = problem;
    done(arg, TC_ESTALE, &reply);
}

static Tercet__Pb__GlobalTableHealth *table_health(const struct global_table *table,
                                                   struct tc_arena *arena) {
    Tercet__Pb__GlobalTableHealth *h =
        proto_arena_new(arena, &tercet__pb__global_table_health__descriptor);
    const Tercet__Pb__GlobalProgress *p = table->progress;
    const uint64_t now_ms = global__wall_ms(table->service);
    h->table = proto_arena_text(arena, tc_slice_str(table->name));
    h->stage = table->descriptor->global->stage;
    h->problem = proto_arena_text(arena, tc_slice_str(p ? p->problem : ""));
    if (p && p->waiting_since_ms != 0 && now_ms > p->waiting_since_ms)
        h->floor_age_ms = now_ms - p->waiting_since_ms;
    for (size_t i = 0; i < table->link_count; i++) {
        h->links = proto_arena_grow(arena, h->links, h->n_links, sizeof(void *));
        h->links[h->n_links++] = global_link_health(table->links[i].link, arena);
        /* A fill is not part of the backlog, so no other alert covers it. */
        if (h->problem[0] == 0 && global_link_fill_is_stalled(table->links[i].link))
            h->problem = proto_arena_text(arena, TC_SLICE_LIT("a backfill has stalled"));
    }
    return h;
}

void global_status(struct global_service *s, struct tc_arena *arena,
                   Tercet__Pb__ReplicatorStatus *status) {
    struct tc_slice name;
    void *value;
    status->region = proto_arena_text(arena, tc_slice_str(s->options.region));
    status->tables = tc_arena_calloc(arena, s->tables.count + 1, sizeof(void *));
    TC_ASSERT(status->tables != NULL);
    status->n_tables = 0;
    for (size_t at = 0; tc_map_next(&s->tables, &at, &name, &value);) {
        const struct global_table *table = value;
        if (table->descriptor)
            status->tables[status->n_tables++] = table_health(table, arena);
    }
}
