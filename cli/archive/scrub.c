/* `tercet scrub`: compare the replicas of every group with each other and with the archive. */
#include "cli/commands.h"
#include "cli/common/connect.h"
#include "cluster/admin/cluster.h"
#include "cluster/emit/emit.h"
#include "proto/bytes.h"
#include "restore/recovery/recover_plan.h"
#include "scrub_wait.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

static struct {
    uint64_t group_id; /* 0: all groups */
} options;

static const char *state_name(Tercet__Pb__ScrubState s) {
    return s == TERCET__PB__SCRUB_STATE__SCRUB_CLEAN     ? "clean"
           : s == TERCET__PB__SCRUB_STATE__SCRUB_DAMAGED ? "DAMAGED"
                                                         : "not run";
}

static void print_hex(ProtobufCBinaryData b) {
    for (size_t i = 0; i < b.len; i++)
        printf("%02x", b.data[i]);
}

static void print_finding(const Tercet__Pb__ScrubFinding *f) {
    printf("        %s: %s", f->copy, f->what);
    if (f->is_range || f->key.len) {
        printf(f->is_range ? " [keys " : " [key ");
        print_hex(f->key);
        if (f->is_range) {
            printf(" to ");
            print_hex(f->end);
        }
        printf("]");
    }
    printf("\n");
    if (f->table[0] == '\0' || f->is_range)
        return;
    printf("            item:   %s\n", f->item);
    printf("            copies: tercet region compare %s ", f->table);
    print_hex(f->key);
    printf("\n            repair: tercet region repair %s ", f->table);
    print_hex(f->key);
    printf(" --from %s\n", f->repair_from[0] ? f->repair_from : "REGION");
}

static void print_group(const Tercet__Pb__ScrubGroup *g) {
    printf("group %" PRIu64 " (table %" PRIu64 ")  index %" PRIu64 "  items %" PRIu64
           "  pages %" PRIu64 "  archived to %" PRIu64 "\n",
           g->group_id, g->table_id, g->index, g->items, g->pages, g->archive_index);
    for (size_t i = 0; i < g->n_checks; i++) {
        const Tercet__Pb__ScrubCheck *c = g->checks[i];
        printf("    %-10s %-8s %s\n", c->name, state_name(c->state), c->why);
        for (size_t k = 0; k < g->n_findings; k++)
            if (strcmp(g->findings[k]->check, c->name) == 0)
                print_finding(g->findings[k]);
    }
}

static void print_json_finding(const Tercet__Pb__ScrubFinding *f) {
    emit_object(NULL);
    emit_text("check", f->check);
    emit_text("copy", f->copy);
    emit_text("what", f->what);
    emit_uint("page", f->page);
    emit_bool("is_range", f->is_range);
    emit_hex("key", proto_slice(f->key));
    emit_hex("end", proto_slice(f->end));
    if (f->table[0]) {
        emit_text("table", f->table);
        emit_text("item", f->item);
        emit_text("repair_from", f->repair_from);
    }
    emit_end();
}

static void print_json(const Tercet__Pb__ScrubGroup *g) {
    emit_object(NULL);
    emit_uint("gid", g->group_id);
    emit_uint("table_id", g->table_id);
    emit_uint("index", g->index);
    emit_uint("archive_index", g->archive_index);
    emit_uint("items", g->items);
    emit_uint("pages", g->pages);
    emit_uint("region_items_compared", g->region_items_compared);
    emit_uint("region_keys_skipped", g->region_keys_skipped);
    emit_array("checks");
    for (size_t i = 0; i < g->n_checks; i++) {
        emit_object(NULL);
        emit_text("check", g->checks[i]->name);
        emit_text("state", state_name(g->checks[i]->state));
        emit_text("why", g->checks[i]->why);
        emit_end();
    }
    emit_end();
    emit_array("findings");
    for (size_t i = 0; i < g->n_findings; i++)
        print_json_finding(g->findings[i]);
    emit_end();
    emit_end();
}

/* JSON output lists only groups, so a failed test restore then goes to standard error. */
static bool print_restore(const Tercet__Pb__ScrubRestore *r, bool json) {
    bool clean = r->state == TERCET__PB__SCRUB_STATE__SCRUB_CLEAN;
    FILE *out = json ? stderr : stdout;
    if (json && clean)
        return true;
    if (r->backup_id[0])
        fprintf(out, "backup %s (%s) of table %s\n", r->backup, r->backup_id, r->table);
    else
        fprintf(out, "recovery window of table %s\n", r->table);
    if (clean)
        fprintf(out, "    %-10s %-8s %" PRIu64 " items\n", "restore", state_name(r->state),
                r->items);
    else
        fprintf(out, "    %-10s %-8s %s\n", "restore", state_name(r->state), r->why);
    if (r->state == TERCET__PB__SCRUB_STATE__SCRUB_DAMAGED)
        fprintf(out, "        see %s\n", connect_page("docs/runbooks/damaged-backup.md").text);
    return clean;
}

/* Return true if there is no failure to report. */
static bool print_archive_failure(const Tercet__Pb__ScrubGroup *g) {
    if (g->archive == NULL || g->archive->problem[0] == 0)
        return true;
    fprintf(stderr,
            "tercet: failed to snapshot or trim the archive of group %" PRIu64 ": %s. See %s\n",
            g->group_id, g->archive->problem, connect_page("docs/runbooks/scrub-behind.md").text);
    return false;
}

/* Return 0 if all checks are clean, and 1 if damage was found, a check did not run, or the archive
 * could not be maintained. */
static int print_reply(const Tercet__Pb__ScrubRunReply *r, bool json) {
    if (json)
        emit_array(NULL);
    bool clean = r->n_groups > 0 && r->problem[0] == 0;
    for (size_t i = 0; i < r->n_groups; i++) {
        for (size_t k = 0; k < r->groups[i]->n_checks; k++)
            clean &= r->groups[i]->checks[k]->state == TERCET__PB__SCRUB_STATE__SCRUB_CLEAN;
        if (json)
            print_json(r->groups[i]);
        else
            print_group(r->groups[i]);
    }
    if (json)
        emit_end();
    for (size_t i = 0; i < r->n_groups; i++)
        clean &= print_archive_failure(r->groups[i]);
    for (size_t i = 0; i < r->n_restores; i++)
        clean &= print_restore(r->restores[i], json);
    if (r->problem[0])
        fprintf(stderr,
                "tercet: the scrub is incomplete: %s. Start the unreachable nodes (`tercet "
                "nodes`), then scrub again\n",
                r->problem);
    else if (r->n_groups == 0)
        fprintf(stderr, "tercet: no such group; `tercet partitions` lists them\n");
    return clean ? 0 : 1;
}

/* The catalog's groups that no storage node reports. The caller frees *ret_group_ids. */
static bool find_missing(struct cluster *c, uint64_t **ret_group_ids, size_t *ret_count) {
    struct groups groups;
    (void)cluster_request_reports(c);
    groups_of(c, &groups);
    const bool is_known =
        recover_find_missing(c, &groups, ret_group_ids, ret_count, /* damaged= */ NULL);
    groups_free(&groups);
    return is_known;
}

/* The scrubber checks only the groups that storage nodes report. A group that is created between
 * the nodes' reports and the read of the catalog seems to be missing, so it must be missing twice.
 * Returns the number of problems that were reported. */
static size_t report_missing(struct cluster *c) {
    uint64_t *first = NULL, *second = NULL;
    size_t reported = 0;
    if (c->storage_count == 0) {
        fprintf(stderr, "tercet: skipped the check for groups that have lost all replicas, because "
                        "no storage node is known; add --storage\n");
        return 0;
    }
    size_t first_count = 0, second_count = 0;
    bool is_known = find_missing(c, &first, &first_count);
    if (!is_known) {
        free(first);
        is_known = find_missing(c, &first, &first_count);
    }
    if (first_count > 0)
        is_known &= find_missing(c, &second, &second_count);
    if (!is_known) {
        fprintf(stderr, "tercet: cannot check for groups that have lost all replicas, because the "
                        "catalog cannot be read; see `tercet status`\n");
        reported++;
    }
    for (size_t i = 0; i < second_count; i++) {
        bool twice = false;
        for (size_t k = 0; k < first_count && !twice; k++)
            twice = first[k] == second[i];
        if (twice)
            fprintf(stderr,
                    "tercet: group %" PRIu64 " has no replica on any storage node that responds; "
                    "see `tercet recover` and %s\n",
                    second[i], connect_page("docs/runbooks/lost-quorum.md").text);
        reported += twice;
    }
    free(first);
    free(second);
    return reported;
}

static int run_scrub(const struct command_call *call) {
    struct cluster *c = call->cluster;
    const uint64_t group_id = options.group_id;
    if (c->scrubber[0] == '\0')
        return command_usage_error(
            call, "no scrubber is known; give its address with --scrubber HOST:PORT");
    struct tc_buf response = {0};
    cluster_choose_scrubber(c);
    tc_err err = scrub_wait(c, group_id, &response);
    Tercet__Pb__ScrubRunReply *reply =
        err == TC_OK ? tercet__pb__scrub_run_reply__unpack(NULL, response.len, response.data)
                     : NULL;
    int code = 1;
    if (reply) {
        code = print_reply(reply, call->json);
        fflush(stdout);
        if (group_id == 0 && reply->problem[0] == 0 && report_missing(c) > 0)
            code = 1;
        scrub_advise(reply);
        tercet__pb__scrub_run_reply__free_unpacked(reply, NULL);
    } else {
        fprintf(stderr,
                "tercet: the request to the scrubber at %s failed: %s. Check that it is running "
                "(`%s`), or give its address with --scrubber HOST:PORT\n",
                c->scrubber, tc_err_text(err == TC_OK ? TC_ECORRUPT : err),
                deployment_tercet(connect_deployment(), "status").text);
    }
    tc_buf_deinit(&response);
    return code;
}

static const struct command_option scrub_option_table[] = {
    {"--group", .value = "GROUP", .number = &options.group_id, .max = UINT64_MAX,
     .help = "Scrub only this group."},
    {0},
};

const struct command scrub_command = {
    .name = "scrub",
    .summary = "Check all replicas, the archive and the backups for damage.",
    .usage = "scrub [--group GROUP] [options]",
    .description =
        "Compare the replicas of every group with each other and with the archive, compare global "
        "tables with their other regions, and "
        "test-restore every backup and recovery window. Progress is printed on standard error.",
    .exit_status = "  0\tAll checks are clean.\n"
                   "  1\tDamage was found, a check could not run, or a snapshot or trim failed.",
    .options = scrub_option_table,
    .access = COMMAND_READS_CLUSTER,
    .run = run_scrub,
};
