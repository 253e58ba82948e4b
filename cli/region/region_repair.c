#include "region_repair.h"

#include "cli/common/hex.h"
#include "cli/common/printable.h"
#include "cluster/emit/emit.h"
#include "core/global/group.h"
#include "core/json/json_item.h"
#include "core/key/key.h"
#include "proto/bytes.h"
#include "schema/members.h"

#include <stdio.h>

enum {
    REPAIR_DEADLINE_MS = 30000,
};

static const char *advice_for(tc_err err) {
    if (err == TC_EINVAL)
        return "Copy the key from `tercet scrub`";
    if (err == TC_ECONDITION)
        return "Repeat this command when all replicas are ACTIVE";
    return "It is safe to repeat this command";
}

struct target {
    const Tercet__Pb__TableDescriptor *table;
    struct tc_slice key;
    struct tc_slice end; /* the next possible key */
};

static bool find_target(struct region_view *v, const char *table, const char *key,
                        struct target *ret_target) {
    size_t at = 0;
    while (at < v->table_count && strcmp(v->tables[at]->name, table) != 0)
        at++;
    if (at == v->table_count) {
        (void)region_fail("there is no global table '%s'; `tercet region list` lists them", table);
        return false;
    }
    struct tc_buf bytes = {0};
    const bool is_key = hex_parse(key, &bytes) && key_check(tc_buf_slice(&bytes), NULL) == TC_OK;
    tc_buf_append_u8(&bytes, 0);
    const struct tc_slice end = tc_arena_dup(&v->arena, tc_buf_slice(&bytes));
    *ret_target = (struct target){v->tables[at], tc_slice(end.data, end.len - 1), end};
    tc_buf_deinit(&bytes);
    return is_key ||
           region_fail("KEY is not a storage key in hexadecimal. %s", advice_for(TC_EINVAL));
}

/* Send the request to the member's partition that has the key. On failure, print `failure` with the
 * reason and return NULL. */
static const Tercet__Pb__GroupReply *call_member(struct region_view *v, const struct target *t,
                                                 const Tercet__Pb__GlobalMember *member,
                                                 Tercet__Pb__GroupRequest *group,
                                                 const char *failure) {
    Tercet__Pb__RegionRequest request = TERCET__PB__REGION_REQUEST__INIT;
    Tercet__Pb__RegionReply *reply;
    group->key = proto_bytes(t->key);
    group->epoch = t->table->global->config->epoch;
    request.table = t->table->name;
    request.id = t->table->global->config->id;
    request.region = member->region;
    request.group = group;
    tc_err err =
        catalog_replicators_call(&v->replicators, &request, REPAIR_DEADLINE_MS, &v->arena, &reply);
    if (err == TC_OK && reply->group != NULL)
        return reply->group;
    (void)region_fail("%s %s: %s. %s", member->region, failure, reply->problem, advice_for(err));
    return NULL;
}

/* ---- compare */

static void print_copy(const char *region, struct tc_slice item, bool json) {
    struct tc_buf text = {0};
    if (item.len > 0)
        json_item_write(&text, item);
    tc_buf_append_u8(&text, 0);
    if (!json)
        printable_fprintf(stdout, "%s: %s\n", region,
                          item.len > 0 ? (const char *)text.data : "no item");
    else if (item.len > 0)
        emit_text(region, (const char *)text.data);
    else
        emit_null(region);
    tc_buf_deinit(&text);
}

static bool show_copy(struct region_view *v, const struct target *t,
                      const Tercet__Pb__GlobalMember *member, bool json) {
    Tercet__Pb__GroupRequest request = TERCET__PB__GROUP_REQUEST__INIT;
    Tercet__Pb__GroupScan scan = TERCET__PB__GROUP_SCAN__INIT;
    struct global_group group;
    scan.items = true;
    request.scan = &scan;
    request.end = proto_bytes(t->end);
    const Tercet__Pb__GroupReply *page =
        call_member(v, t, member, &request, "did not return its copy");
    if (page == NULL)
        return false;
    const struct tc_slice item =
        page->n_rows > 0 ? proto_slice(page->rows[0]->item) : TC_SLICE_EMPTY;
    if (global_group_decode(proto_slice(page->row), &group) != TC_OK ||
        (item.len > 0 && item_check(item) != TC_OK))
        return region_fail("%s returned an invalid copy; run `tercet scrub` there", member->region);
    if (global_group_is_incomplete(&group))
        return region_fail("the replica in %s is being filled. %s", member->region,
                           advice_for(TC_ECONDITION));
    print_copy(member->region, item, json);
    return true;
}

bool region_compare(struct region_view *v, const char *table, const char *key, bool json) {
    struct target t;
    bool complete = true;
    if (!find_target(v, table, key, &t))
        return false;
    const Tercet__Pb__GlobalState *g = t.table->global;
    if (json)
        emit_object(NULL);
    for (size_t i = 0; i < g->config->n_members; i++)
        if (!schema_member_is_removed(g, g->config->members[i]->number))
            complete &= show_copy(v, &t, g->config->members[i], json);
    if (json)
        emit_end();
    return complete;
}

/* ---- repair */

bool region_repair(struct region_view *v, const char *table, const char *key, const char *from) {
    Tercet__Pb__GroupRequest request = TERCET__PB__GROUP_REQUEST__INIT;
    struct target t;
    if (!find_target(v, table, key, &t))
        return false;
    const Tercet__Pb__GlobalMember *member = schema_member_in(t.table->global, from);
    if (member == NULL)
        return region_fail("%s has no replica in '%s'; `tercet region list` shows its regions",
                           table, from);
    request.rewrite = true;
    return call_member(v, &t, member, &request, "did not confirm the write") != NULL;
}
