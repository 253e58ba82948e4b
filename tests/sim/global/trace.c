/* The output of --trace, and of a failure. */
#include "base/mutant.h"
#include "replicator/global/link/checkpoint.h"
#include "sim/global/world.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

void trace(const struct region *r, const char *format, ...) {
    if (!world.traces)
        return;
    va_list args;
    va_start(args, format);
    printf("%6" PRIu64 " %s ", task_now_ms(), r->name);
    vprintf(format, args);
    putchar('\n');
    va_end(args);
}

static void trace_state(const struct region *r, const Tercet__Pb__GlobalState *g) {
    struct tc_buf members = {0};
    for (size_t i = 0; i < g->config->n_members; i++) {
        const Tercet__Pb__GlobalMember *m = g->config->members[i];
        tc_buf_printf(&members, " %s%u/%02x%s", m->region, m->number, (uint8_t)m->incarnation,
                      m->departure != GLOBAL_DEPARTURE(NONE) ? "/leaves" : "");
    }
    for (size_t i = 0; i < g->n_removed; i++)
        tc_buf_printf(&members, " -%u", g->removed[i]);
    trace(r,
          "table %02x self=%u/%02x stage=%d config=%" PRIu64 "/%02x epoch=%" PRIu64
          " fenced=%" PRIu64 " accepts=%" PRIu64 " donor=%u%.*s",
          (uint8_t)g->config->id, g->self, (uint8_t)g->incarnation, (int)g->stage,
          g->config->number, (uint8_t)g->config->nonce, g->config->epoch, g->fenced_epoch,
          g->accepts_epoch, g->donor, TC_SLICE_ARGS(tc_buf_slice(&members)));
    tc_buf_deinit(&members);
}

void trace_record(const struct region *r, const struct system_record *record) {
    if (!world.traces)
        return;
    if (tc_slice_eq(record->kind, TC_SLICE_LIT(SYSTEM_KIND_GLOBAL))) {
        const Tercet__Pb__GlobalProgress *p = records_progress(r);
        trace(r, "progress epoch=%" PRIu64 " report=%" PRIu64 " floor=%" PRIu64 " holders=%zu",
              p->epoch, p->report_ns, p->floor_ns, p->n_holders);
    } else if (tc_slice_eq(record->kind, TC_SLICE_LIT(SYSTEM_KIND_LINK))) {
        const Tercet__Pb__LinkCheckpoint *c = proto_arena_unpack(
            &world.arena, &tercet__pb__link_checkpoint__descriptor, record->data);
        trace(r, "link %.*s epoch=%" PRIu64 " watermark=%" PRIu64 " filled=%d",
              TC_SLICE_ARGS(record->name), c->epoch, global_checkpoint_watermark_ns(c, c->epoch),
              global_checkpoint_is_filled(c, c->epoch));
    } else if (tc_slice_eq(record->kind, TC_SLICE_LIT(SYSTEM_KIND_TABLE))) {
        if (state_of(r) != NULL)
            trace_state(r, state_of(r));
        else
            trace(r, "table %s", r->table != NULL ? "regional" : "absent");
    }
}

void trace_entry(const struct region *r, const struct group *g, const char *cause, unsigned keys) {
    const struct global_group *row = &g->now.row;
    if (keys == 0)
        trace(r, "group %u-%u %s: epoch=%" PRIu64 " phase=%d floor=%" PRIu64 "%s", g->first,
              g->end - 1, cause, row->epoch, (int)row->phase, row->floor_ns,
              row->suspect ? " suspect" : "");
    for (unsigned k = g->first; world.traces && k < g->end; k++) {
        const struct global_item *stored = &g->now.cells[k].stored;
        if (keys >> k & 1)
            trace(r, "key %u %s: item=%" PRIu64 " version=%" PRIu64 "/%u", k, cause,
                  item_id(stored->item), stored->version.time_ns, stored->version.member);
    }
}

void fail(const char *format, ...) {
    va_list args;
    va_start(args, format);
    printf("FAIL seed %" PRIu64 ": ", world.seed);
    vprintf(format, args);
    va_end(args);
    printf("\nreplay: tercet-sim-global --seed %" PRIu64 " --trace", world.seed);
    if (world.scenario != NULL)
        printf(" --scenario %s", world.scenario);
    if (tc_mutant != NULL)
        printf(" --mutant %s", tc_mutant);
    putchar('\n');
    fflush(stdout);
    _Exit(1);
}
