/* The state of replication as text and as JSON. Problems may quote other regions. */
#include "cli/region/region_health_print.h"
#include "cli/common/printable.h"
#include "cluster/emit/emit.h"

#include <inttypes.h>

static const char *stage_name(Tercet__Pb__GlobalStage stage) {
    static const char *const names[] = {"filling", "starting", "serving", "dissolving"};
    return (size_t)stage < sizeof names / sizeof names[0] ? names[stage] : "unknown";
}

static bool needs_attention(const Tercet__Pb__GlobalTableHealth *t) {
    bool needs = t->problem[0] || t->stage != TERCET__PB__GLOBAL_STAGE__STAGE_SERVING;
    for (size_t i = 0; i < t->n_links; i++)
        needs |=
            t->links[i]->problem[0] || t->links[i]->filling || t->links[i]->backlog_age_ms > 5000;
    return needs;
}

static void print_table(const Tercet__Pb__GlobalTableHealth *t) {
    printable_fprintf(stdout, "  table %s: %s, floor age %" PRIu64 " s%s%s\n", t->table,
                      stage_name(t->stage), t->floor_age_ms / 1000, t->problem[0] ? "; " : "",
                      t->problem);
    for (size_t i = 0; i < t->n_links; i++) {
        const Tercet__Pb__LinkHealth *l = t->links[i];
        char fill[32] = "";
        if (l->filling)
            snprintf(fill, sizeof fill, "%u %% filled, ", l->fill_permille / 10);
        printable_fprintf(stdout,
                          "    to %s: %slatency %" PRIu64 " ms, backlog %" PRIu64
                          " writes (%" PRIu64 " s)%s%s\n",
                          l->region, fill, l->latency_ms, l->backlog, l->backlog_age_ms / 1000,
                          l->problem[0] ? "; " : "", l->problem);
    }
}

void region_health_print(const Tercet__Pb__ReplicatorStatus *s, size_t tables_max) {
    printable_fprintf(stdout, "Replication from %s:\n", s->region);
    if (s->n_regions == 0)
        printf("  no other region has been added\n");
    for (size_t i = 0; i < s->n_regions; i++) {
        const Tercet__Pb__RegionHealth *r = s->regions[i];
        if (r->problem[0])
            printable_fprintf(stdout, "  region %s: unreachable; %s\n", r->region, r->problem);
        else
            printable_fprintf(stdout,
                              "  region %s: round trip %" PRIu64 " ms, clock offset %+.3f s\n",
                              r->region, r->round_trip_ms, (double)r->clock_ahead_ms / 1000);
    }
    for (size_t pass = 0, shown = 0; pass < 2; pass++)
        for (size_t i = 0; i < s->n_tables; i++)
            if (needs_attention(s->tables[i]) == (pass == 0) && shown++ < tables_max)
                print_table(s->tables[i]);
    if (s->n_tables > tables_max)
        printf("  `tercet region list` shows all %zu tables\n", s->n_tables);
}

static void emit_problem(const char *problem) {
    struct tc_buf text = {0};
    printable_append(&text, tc_slice_str(problem));
    tc_buf_append_u8(&text, 0);
    emit_text("problem", (const char *)text.data);
    tc_buf_deinit(&text);
}

static void emit_table(const Tercet__Pb__GlobalTableHealth *t) {
    emit_object(NULL);
    emit_text("table", t->table);
    emit_text("stage", stage_name(t->stage));
    emit_uint("floor_age_ms", t->floor_age_ms);
    emit_problem(t->problem);
    emit_array("links");
    for (size_t i = 0; i < t->n_links; i++) {
        const Tercet__Pb__LinkHealth *l = t->links[i];
        emit_object(NULL);
        emit_text("region", l->region);
        emit_uint("latency_ms", l->latency_ms);
        emit_uint("backlog_writes", l->backlog);
        emit_uint("backlog_age_ms", l->backlog_age_ms);
        emit_uint_or_null("fill_percent", l->filling ? l->fill_permille / 10 : UINT64_MAX);
        emit_problem(l->problem);
        emit_end();
    }
    emit_end();
    emit_end();
}

void region_health_emit(const Tercet__Pb__ReplicatorStatus *s) {
    if (s == NULL) {
        emit_null("replication");
        return;
    }
    emit_object("replication");
    emit_text("region", s->region);
    emit_array("regions");
    for (size_t i = 0; i < s->n_regions; i++) {
        const Tercet__Pb__RegionHealth *r = s->regions[i];
        emit_object(NULL);
        emit_text("region", r->region);
        emit_bool("reachable", r->problem[0] == '\0');
        emit_uint("round_trip_ms", r->round_trip_ms);
        emit_int("clock_ahead_ms", r->clock_ahead_ms);
        emit_problem(r->problem);
        emit_end();
    }
    emit_end();
    emit_array("tables");
    for (size_t i = 0; i < s->n_tables; i++)
        emit_table(s->tables[i]);
    emit_end();
    emit_end();
}
