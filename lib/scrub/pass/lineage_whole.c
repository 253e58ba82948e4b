/* Waits until the archive has every write up to a restore point. */
#include "scrub/pass/lineage_private.h"

bool lineage__is_gone(const struct lineage *m, uint64_t group_id) {
    for (size_t i = 0; i < m->gone.len; i += sizeof group_id)
        if (memcmp(m->gone.data + i, &group_id, sizeof group_id) == 0)
            return true;
    return false;
}

static bool is_held(const struct pass_nodes *nodes, uint64_t group_id) {
    for (size_t i = 0; i < nodes->count; i++)
        if (pass__find(nodes->node[i].info, group_id))
            return true;
    return false;
}

static bool is_archived(const struct lineage *m, uint64_t group_id) {
    struct archive_manifest a = {0};
    tc_err err = pass__archive_log(m->p, group_id, &a);
    archive_manifest_deinit(&a);
    return err == TC_OK;
}

/* Record the groups that no node holds any more. They are fully archived, because a replica is not
 * deleted before the end of its log is archived. Only groups that existed before the nodes were
 * queried are considered. */
static tc_err look_for_gone(struct lineage *m, const struct lineage_config *config,
                            struct tc_buf *ret_why) {
    struct pass_nodes nodes;
    struct tc_buf known = {0};
    uint64_t group_id;
    bool archived = is_archived(m, m->behind);
    if (archived)
        tc_buf_append(&known, &m->behind, sizeof m->behind);
    for (size_t i = 0; i < config->group_count; i++)
        if (config->group_ids[i] != m->behind && is_archived(m, config->group_ids[i]))
            tc_buf_append(&known, &config->group_ids[i], sizeof group_id);
    pass__nodes_ask_same(m->p->env, config->nodes, &nodes);
    tc_err err = TC_OK;
    if (!is_held(&nodes, m->behind))
        err = pass_nodes_silent(&nodes, ret_why) > 0 ? TC_EUNAVAILABLE
              : archived                             ? TC_OK
                                                     : TC_ENOTFOUND;
    for (size_t i = 0; pass_nodes_silent(&nodes, NULL) == 0 && i < known.len;
         i += sizeof group_id) {
        memcpy(&group_id, known.data + i, sizeof group_id);
        if (!is_held(&nodes, group_id) && !lineage__is_gone(m, group_id))
            tc_buf_append(&m->gone, &group_id, sizeof group_id);
    }
    pass_nodes_deinit(&nodes);
    tc_buf_deinit(&known);
    return err;
}

tc_err lineage__catch_up(struct lineage *m, const struct lineage_config *config, bool again,
                         struct tc_buf *ret_why) {
    const struct pass_env *env = m->p->env;
    if (again) {
        TC_TRY(look_for_gone(m, config, ret_why));
        if (lineage__is_gone(m, m->behind))
            return TC_OK;
        if (!env->pause(env->user, PASS_POLL_MS))
            return TC_ECLOSED;
    }
    return pass__reach(env, config->nodes, config->table_id, ret_why);
}
