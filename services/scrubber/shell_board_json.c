/* Formats the result board as JSON for the status page. */
#include "core/json/json.h"
#include "scrubber/shell_board_private.h"

enum {
    CLEAN_RESULTS_MAX = 20000,
};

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
        json_add_object(out, NULL);
        json_add_text(out, "check", g->checks[i]->name);
        json_add_text(out, "state", state_name(g->checks[i]->state));
        json_add_text(out, "why", g->checks[i]->why);
        json_close(out, "}");
    }
}

static void json_finding(struct tc_buf *out, const Tercet__Pb__ScrubFinding *f) {
    json_add_object(out, NULL);
    json_add_text(out, "check", f->check);
    json_add_text(out, "copy", f->copy);
    json_add_text(out, "what", f->what);
    if (f->table[0]) {
        json_add_text(out, "table", f->table);
        json_add_text(out, "repair_from", f->repair_from);
    }
    json_add_hex(out, "key", tc_slice(f->key.data, f->key.len));
    json_close(out, "}");
}

/* Append the recent findings, oldest first. */
static void json_recent(struct tc_buf *out, const struct board *b) {
    uint64_t first =
        b->recent_count > BOARD_RECENT_COUNT_MAX ? b->recent_count - BOARD_RECENT_COUNT_MAX : 0;
    for (uint64_t n = first; n < b->recent_count; n++) {
        const struct board_recent *r = &b->recent[n % BOARD_RECENT_COUNT_MAX];
        json_add_object(out, NULL);
        json_add_u64(out, "gid", r->group_id);
        json_add_u64(out, "ms", r->ms);
        json_add_key(out, "finding");
        if (r->finding)
            json_finding(out, r->finding);
        else
            json_add_null(out, NULL);
        json_close(out, "}");
    }
}

static void json_group(struct tc_buf *out, const Tercet__Pb__ScrubGroup *g, int depth) {
    json_add_object(out, NULL);
    json_add_u64(out, "gid", g->group_id);
    json_add_u64(out, "table_id", g->table_id);
    json_add_text(out, "depth", board_depth_names[depth]);
    json_add_text(out, "state", state_name(overall_state(g)));
    json_add_u64(out, "index", g->index);
    json_add_u64(out, "archive_index", g->archive_index);
    json_add_u64(out, "items", g->items);
    json_add_u64(out, "pages", g->pages);
    json_add_u64(out, "ended_ms", g->ended_ms);
    json_add_array(out, "checks");
    json_checks(out, g);
    json_close(out, "]");
    json_add_array(out, "findings");
    for (size_t i = 0; i < g->n_findings; i++)
        json_finding(out, g->findings[i]);
    json_close(out, "]}");
}

static void json_job(struct tc_buf *out, const struct board_job *job) {
    if (job->kind[0] == 0) {
        json_add_null(out, NULL);
        return;
    }
    json_begin(out);
    json_add_text(out, "kind", job->kind);
    json_add_text(out, "table", job->table);
    json_add_u64(out, "began_ms", job->began_ms);
    json_close(out, "}");
}

void board_json(struct board *b, struct tc_buf *ret_json) {
    size_t printed = 0, omitted = 0;
    pthread_mutex_lock(&b->lock);
    json_begin(ret_json);
    json_add_u64(ret_json, "quick_passes", b->passes[SCRUB_QUICK]);
    json_add_u64(ret_json, "deep_passes", b->passes[SCRUB_DEEP]);
    json_add_string(ret_json, "problem", tc_buf_slice(&b->problem));
    json_add_key(ret_json, "job");
    json_job(ret_json, &b->job);
    json_add_u64(ret_json, "scrubbers", b->scrubbers);
    json_add_u64(ret_json, "groups_due", b->due_count);
    json_add_u64(ret_json, "due_since_ms", b->due_since_ms);
    json_add_array(ret_json, "groups");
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
            printed++;
            json_group(ret_json, g, d);
        }
    json_close(ret_json, "]");
    json_add_u64(ret_json, "groups_omitted", omitted);
    json_add_array(ret_json, "recent_findings");
    json_recent(ret_json, b);
    json_close(ret_json, "]}");
    pthread_mutex_unlock(&b->lock);
}
