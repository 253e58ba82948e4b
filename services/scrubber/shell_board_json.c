/* Formats the result board as JSON for the status page. */
#include "base/encode.h"
#include "scrubber/shell_board_private.h"

#include <inttypes.h>

enum {
    CLEAN_RESULTS_MAX = 20000,
};

static void json_text(struct tc_buf *out, const char *text) {
    tc_buf_append_u8(out, '"');
    for (const char *c = text; *c; c++) {
        if (*c == '"' || *c == '\\')
            tc_buf_append_u8(out, '\\');
        if ((unsigned char)*c < 0x20)
            tc_buf_printf(out, "\\u%04x", (unsigned)(unsigned char)*c);
        else
            tc_buf_append_u8(out, (uint8_t)*c);
    }
    tc_buf_append_u8(out, '"');
}

static const char *state_name(Tercet__Pb__ScrubState s) {
    return s == TERCET__PB__SCRUB_STATE__SCRUB_CLEAN     ? "clean"
           : s == TERCET__PB__SCRUB_STATE__SCRUB_DAMAGED ? "damaged"
                                                         : "not run";
}

static Tercet__Pb__ScrubState overall_state(const Tercet__Pb__ScrubGroup *g) {
    const Tercet__Pb__ScrubState own = scrub_group_state(g), regions = scrub_regions_state(g);
    return own == TERCET__PB__SCRUB_STATE__SCRUB_DAMAGED ||
                   regions == TERCET__PB__SCRUB_STATE__SCRUB_CLEAN
               ? own
               : regions;
}

static void json_checks(struct tc_buf *out, const Tercet__Pb__ScrubGroup *g) {
    for (size_t i = 0; i < g->n_checks; i++) {
        tc_buf_printf(out, "%s{\"check\":\"%s\",\"state\":\"%s\",\"why\":", i ? "," : "",
                      g->checks[i]->name, state_name(g->checks[i]->state));
        json_text(out, g->checks[i]->why);
        tc_buf_append_str(out, "}");
    }
}

static void json_finding(struct tc_buf *out, const Tercet__Pb__ScrubFinding *f) {
    tc_buf_printf(out, "{\"check\":\"%s\",\"copy\":", f->check);
    json_text(out, f->copy);
    tc_buf_append_str(out, ",\"what\":");
    json_text(out, f->what);
    if (f->table[0]) {
        tc_buf_append_str(out, ",\"table\":");
        json_text(out, f->table);
        tc_buf_append_str(out, ",\"repair_from\":");
        json_text(out, f->repair_from);
    }
    tc_buf_append_str(out, ",\"key\":\"");
    tc_hex_append(out, tc_slice(f->key.data, f->key.len));
    tc_buf_append_str(out, "\"}");
}

static void json_findings(struct tc_buf *out, const Tercet__Pb__ScrubGroup *g) {
    for (size_t i = 0; i < g->n_findings; i++) {
        tc_buf_append_str(out, i ? "," : "");
        json_finding(out, g->findings[i]);
    }
}

/* Append the recent findings, oldest first. */
static void json_recent(struct tc_buf *out, const struct board *b) {
    uint64_t first =
        b->recent_count > BOARD_RECENT_COUNT_MAX ? b->recent_count - BOARD_RECENT_COUNT_MAX : 0;
    for (uint64_t n = first; n < b->recent_count; n++) {
        const struct board_recent *r = &b->recent[n % BOARD_RECENT_COUNT_MAX];
        tc_buf_printf(out, "%s{\"gid\":%" PRIu64 ",\"ms\":%" PRIu64 ",\"finding\":",
                      n > first ? "," : "", r->group_id, r->ms);
        if (r->finding)
            json_finding(out, r->finding);
        else
            tc_buf_append_str(out, "null");
        tc_buf_append_str(out, "}");
    }
}

static void json_group(struct tc_buf *out, const Tercet__Pb__ScrubGroup *g, int depth) {
    tc_buf_printf(out,
                  "{\"gid\":%" PRIu64 ",\"table_id\":%" PRIu64
                  ",\"depth\":\"%s\",\"state\":\"%s\",\"index\":%" PRIu64
                  ",\"archive_index\":%" PRIu64 ",\"items\":%" PRIu64 ",\"pages\":%" PRIu64
                  ",\"ended_ms\":%" PRIu64 ",\"checks\":[",
                  g->group_id, g->table_id, board_depth_names[depth], state_name(overall_state(g)),
                  g->index, g->archive_index, g->items, g->pages, g->ended_ms);
    json_checks(out, g);
    tc_buf_append_str(out, "],\"findings\":[");
    json_findings(out, g);
    tc_buf_append_str(out, "]}");
}

static void json_job(struct tc_buf *out, const struct board_job *job) {
    if (job->kind[0] == 0) {
        tc_buf_append_str(out, "null");
        return;
    }
    tc_buf_printf(out, "{\"kind\":\"%s\",\"table\":", job->kind);
    json_text(out, job->table);
    tc_buf_printf(out, ",\"began_ms\":%" PRIu64 "}", job->began_ms);
}

void board_json(struct board *b, struct tc_buf *ret_json) {
    size_t printed = 0, omitted = 0;
    pthread_mutex_lock(&b->lock);
    tc_buf_printf(ret_json,
                  "{\"quick_passes\":%" PRIu64 ",\"deep_passes\":%" PRIu64 ",\"problem\":",
                  b->passes[SCRUB_QUICK], b->passes[SCRUB_DEEP]);
    tc_buf_append_u8(&b->problem, 0);
    b->problem.len--;
    json_text(ret_json, (const char *)b->problem.data);
    tc_buf_append_str(ret_json, ",\"job\":");
    json_job(ret_json, &b->job);
    tc_buf_printf(ret_json,
                  ",\"scrubbers\":%zu,\"groups_due\":%zu,\"due_since_ms\":%" PRIu64 ",\"groups\":[",
                  b->scrubbers, b->due_count, b->due_since_ms);
    for (size_t i = 0; i < b->count; i++)
        for (int d = 0; d < BOARD_DEPTHS; d++) {
            const Tercet__Pb__ScrubGroup *g = b->rows[i].last[d];
            if (g == NULL)
                continue;
            if (printed >= CLEAN_RESULTS_MAX &&
                overall_state(g) == TERCET__PB__SCRUB_STATE__SCRUB_CLEAN) {
                omitted++;
                continue;
            }
            tc_buf_append_str(ret_json, printed++ ? "," : "");
            json_group(ret_json, g, d);
        }
    tc_buf_printf(ret_json, "],\"groups_omitted\":%zu,\"recent_findings\":[", omitted);
    json_recent(ret_json, b);
    tc_buf_append_str(ret_json, "]}");
    pthread_mutex_unlock(&b->lock);
}
