/* `tercet region export` and `tercet region add` between all local regions. */
#include "cli/common/connect.h"
#include "cli/region/region_view.h"
#include "cluster/status/region_health.h"
#include "env/posix/millis.h"
#include "local_regions.h"
#include "process.h"
#include "proto/arena.h"
#include "relay.h"

enum {
    TIMEOUT_MS = 100000,
    NOTICE_MS = 10000,
    POLL_MS = 100,
};

enum outcome {
    DONE,
    NOT_YET,
    FAILED,
};

struct introduction {
    const struct local_clusters *all;
    struct tc_arena arena;
    Tercet__Pb__RegionRecord *records[LAYOUT_REGIONS_MAX];
};

struct step {
    const char *goal;
    enum outcome (*run)(struct introduction *in, const struct layout *l, struct region_view *v);
};

static enum outcome export_region(struct introduction *in, const struct layout *l,
                                  struct region_view *v) {
    if (region_view_health(v) == NULL) /* a lease may be left from an earlier run */
        return NOT_YET;
    const Tercet__Pb__RegionRecord *r = region_view_export(v);
    if (r == NULL)
        return FAILED;
    in->records[l->region] = proto_arena_copy(&in->arena, &r->base);
    return r->cluster_id ? DONE : NOT_YET;
}

static enum outcome add_others(struct introduction *in, const struct layout *l,
                               struct region_view *v) {
    for (size_t i = 0; i < in->all->count; i++)
        if (i != l->region && !region_add(v, in->records[i]))
            return FAILED;
    return DONE;
}

static enum outcome check_connected(struct introduction *in, const struct layout *l,
                                    struct region_view *v) {
    const Tercet__Pb__ReplicatorStatus *status = region_view_health(v);
    for (size_t i = 0; i < in->all->count; i++) {
        const Tercet__Pb__RegionHealth *peer = region_health_of(status, l->regions.names[i]);
        struct relay_link link = relay_get_link(l, i);
        bool is_impaired = link.state != RELAY_UP || link.round_trip_ms > 0;
        if (i != l->region && (peer == NULL || (peer->problem[0] && !is_impaired)))
            return NOT_YET;
    }
    return DONE;
}

static bool run_step(struct introduction *in, const struct layout *l, struct cluster *c,
                     const struct step *step) {
    const struct layout_daemon *replicator = layout_find(l, "replicator-a");
    const char *name = l->regions.names[l->region];
    uint64_t began_ms = posix_mono_ms(), notice_ms = began_ms + NOTICE_MS;
    while (process_find(l, replicator) != 0 && posix_mono_ms() < began_ms + TIMEOUT_MS) {
        struct region_view v;
        enum outcome outcome = region_view_open(&v, c) ? step->run(in, l, &v) : NOT_YET;
        region_view_close(&v);
        if (outcome != NOT_YET)
            return outcome == DONE;
        if (posix_mono_ms() > notice_ms) {
            notice_ms = posix_mono_ms() + NOTICE_MS;
            fprintf(stderr, "tercet local: waiting for %s to %s\n", name, step->goal);
        }
        posix_sleep_ms(POLL_MS);
    }
    fprintf(stderr, "tercet local: %s did not %s; see %s/log/%s.log, and repeat this command\n",
            name, step->goal, l->data, replicator->node);
    return false;
}

static int introduce(void *user) {
    static const struct step steps[] = {{"start its replicator", export_region},
                                        {"add the other regions", add_others},
                                        {"reach the other regions", check_connected}};
    struct introduction *in = user;
    struct cluster clusters[LAYOUT_REGIONS_MAX];
    size_t connected = 0;
    while (connected < in->all->count &&
           connect_cluster(&clusters[connected],
                           (struct cluster_options){.data = in->all->at[connected].data},
                           COMMAND_CHANGES_CLUSTER))
        connected++;
    bool done = connected == in->all->count;
    for (size_t k = 0; k < sizeof steps / sizeof steps[0]; k++)
        for (size_t i = 0; i < connected && done; i++)
            done = run_step(in, &in->all->at[i], &clusters[i], &steps[k]);
    while (connected > 0)
        cluster_close(&clusters[--connected]);
    tc_arena_deinit(&in->arena);
    return done ? 0 : 1;
}

/* RPC starts threads, and --foreground must still be able to fork, so a child does the work. */
bool local_regions_introduce(const struct local_clusters *all) {
    struct introduction in = {.all = all};
    return process_run_in_session(introduce, &in) == 0;
}
