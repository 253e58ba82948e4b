#include "sim/suite/global/scenario.h"

#include "base/probe.h"
#include "sim/suite/client/client.h"
#include "sim/suite/global/episode.h"

#include <string.h>

struct episode episode;

uint32_t episode_pick(uint32_t regions) {
    for (uint32_t n = life_below((uint32_t)__builtin_popcount(regions)); n > 0; n--)
        regions &= regions - 1;
    return (uint32_t)__builtin_ctz(regions);
}

void suite_global_log(struct suite_proc *p, enum daemon_log_level level, const char *text) {
    if (suite_proc_is(p, "replicator") && level == DAEMON_LOG_INFO && strstr(text, EPISODE_TABLE))
        episode_faults_aim();
}

/* Half of the seeds have correct clocks, with which the checker knows most about the order. */
static void draw_clocks(struct suite *s) {
    static const int64_t errors_s[] = {0, 0, 2, 7200};
    const int64_t error_ns = errors_s[life_below(4)] * (int64_t)SUITE_S;
    for (uint32_t i = 0; i < SUITE_REGIONS_MAX; i++) {
        s->regions[i].skew_ns = ((int64_t)life_below(3) - 1) * error_ns;
        suite_trace(s, "---- the clocks of region %u are %lld s ahead", i,
                    (long long)(s->regions[i].skew_ns / (int64_t)SUITE_S));
    }
}

static void start_regions(struct suite *s) {
    life_init(s);
    s->swarm.streams = s->swarm.merges = true;
    s->swarm.operation_every_ns = 0;
    s->swarm.replicators = life_one_in(3) ? 2 : 1;
    s->net.stall_ppm = 0; /* a replica that survives a disaster has all older writes */
    s->net.region_delay_ns = life_below(60) * SUITE_MS;
    draw_clocks(s);
    for (uint32_t n = s->seed % 3 == 1 ? 2 : 3; n > 0; n--)
        suite_layout(s);
    life_tool_init();
    life_faults_init();
    suite_reshape_begin(s);
    regions_introduce();
}

static void create_table(void) {
    episode.members = 1;
    episode.indexes = life_below(4);
    episode.has_ttl = life_one_in(2);
    life_create_table(EPISODE_TABLE, episode.indexes);
    if (episode.has_ttl)
        life_enable_ttl(EPISODE_TABLE);
    for (uint32_t key = 0; key < LIFE_KEYS; key++)
        order_reset(&episode.keys[key], key, 0);
}

static void run_episode(void) {
    episode.deleted = episode.detached = episode.unfloored = episode.filled = 0;
    episode.began_ms = life_now_ms();
    episode_clients_start();
    episode_run_events();
    episode_clients_burst();
    life_sleep_ms(life_below(4000));
    episode_faults_stop();
    episode_finish_events();
    episode_clients_stop();
    episode_check();
}

void suite_global_run(struct suite *s) {
    start_regions(s);
    create_table();
    while (life_ok() && (s->now_ns - s->skipped_ns < s->swarm.faults_ns ||
                         __builtin_popcount(episode.members) < 2))
        run_episode();
    suite_trace(s, "---- final scrub");
    REGIONS_EACH(episode.members) {
        life_await_healing();
        if (suite_check_scrub(s) == 0)
            suite_fail(s, "the scrub in %s did not compare the regions", suite_here()->name);
        TC_PROBE("regions: a scrub finds the regions equal");
    }
}
