/* Waits until the archive has every write up to a restore point. */
#include "scrub/lineage/lineage_private.h"

bool lineage__is_gone(const struct lineage *m, uint64_t group_id) {
    for (size_t i = 0; i < m->deleted_groups.len; i += sizeof group_id)
        if (memcmp(m->deleted_groups.data + i, &group_id, sizeof group_id) == 0)
            return true;
    return false;
}

static bool is_held(const struct scrub_nodes *nodes, uint64_t group_id) {
    return scrub_nodes_group(nodes, group_id).count > 0;
}

static tc_err check_archived(const struct lineage *m, uint64_t group_id) {
    struct archive_manifest a = {0};
    tc_err err = scrub__load_manifest(m->p, group_id, &a);
    archive_manifest_deinit(&a);
    return err;
}

/* A table is deleted even while a zone is down. */
static bool is_deleted(struct lineage *m, const struct scrub_nodes *nodes, uint64_t group_id) {
    const size_t unreachable = scrub_nodes_unreachable(nodes, /* ret_text= */ NULL);
    return !is_held(nodes, group_id) && (unreachable == 0 || (2 * unreachable < nodes->count &&
                                                              lineage__is_closed(m, group_id)));
}

/* Record the groups that no node holds any more. Their archived logs will not grow, but may be
 * incomplete (lineage_find_loss). Only groups that existed before the nodes were queried are
 * considered. */
static tc_err find_deleted_groups(struct lineage *m, const struct lineage_config *config,
                                  struct tc_buf *ret_why) {
    struct scrub_nodes nodes;
    struct tc_buf known = {0};
    uint64_t group_id;
    const tc_err archived = check_archived(m, m->lagging_group_id);
    if (archived == TC_OK)
        tc_buf_append(&known, &m->lagging_group_id, sizeof m->lagging_group_id);
    for (size_t i = 0; i < config->group_count; i++)
        if (config->group_ids[i] != m->lagging_group_id &&
            check_archived(m, config->group_ids[i]) == TC_OK)
            tc_buf_append(&known, &config->group_ids[i], sizeof group_id);
    scrub__nodes_query_again(m->p->env, config->nodes, &nodes);
    for (size_t i = 0; i < known.len; i += sizeof group_id) {
        memcpy(&group_id, known.data + i, sizeof group_id);
        if (!lineage__is_gone(m, group_id) && is_deleted(m, &nodes, group_id))
            tc_buf_append(&m->deleted_groups, &group_id, sizeof group_id);
    }
    tc_err err = TC_OK;
    if (!is_held(&nodes, m->lagging_group_id) && !lineage__is_gone(m, m->lagging_group_id))
        err = scrub_nodes_unreachable(&nodes, ret_why) > 0 ? TC_EUNAVAILABLE : archived;
    scrub_nodes_deinit(&nodes);
    tc_buf_deinit(&known);
    return err;
}

tc_err lineage__catch_up(struct lineage *m, const struct lineage_config *config, bool again,
                         struct tc_buf *ret_why) {
    const struct scrub_env *env = m->p->env;
    if (again) {
        TC_TRY(find_deleted_groups(m, config, ret_why));
        if (lineage__is_gone(m, m->lagging_group_id))
            return TC_OK;
        if (!env->pause(env->user, SCRUB_POLL_MS))
            return TC_ECLOSED;
    }
    return scrub__sync_archive(env, config->nodes, config->table_id, ret_why);
}
