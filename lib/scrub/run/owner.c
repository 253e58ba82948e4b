#include "scrub/run/owner.h"

#include "core/cluster/format_levels.h"
#include "engine/archive/identity.h"
#include "engine/archive/tails.h"
#include "engine/system/system.h"
#include "scrub/run/timeline.h"

/* The most recent values that any node reports. */
struct evidence {
    uint64_t cluster_id;
    uint64_t directory_version;
    uint64_t index; /* archived index of the system group's log; 0: not known */
    uint64_t chain;
    bool has_older_node;
};

static struct evidence collect_evidence(const struct scrub_nodes *nodes) {
    struct evidence e = {0};
    for (size_t i = 0; i < nodes->count; i++) {
        const Tercet__Pb__NodeInfoReply *info = nodes->node[i].info;
        if (info == NULL)
            continue;
        e.has_older_node |= info->format_level < FORMAT_LEVEL_ARCHIVE_IDENTITY;
        if (info->cluster_id != 0 && info->directory_version >= e.directory_version) {
            e.cluster_id = info->cluster_id;
            e.directory_version = info->directory_version;
        }
        if (info->system_archived > e.index) {
            e.index = info->system_archived;
            e.chain = info->system_archived_chain;
        }
    }
    return e;
}

/* Get the chain hash of a system group entry. Return TC_ENOTFOUND if it is not archived. */
static tc_err system_chain_at(const struct scrub_env *env, uint64_t index, uint64_t *ret_chain) {
    struct archive_manifest m = {0};
    TC_TRY(archive_log_load(env->store, env->tails, SYSTEM_GID, &m));
    tc_err err = scrub__archived_chain_at(env->store, &m, index, ret_chain);
    archive_manifest_deinit(&m);
    return err;
}

static tc_err fail_with_reason(struct tc_buf *why, tc_err err, const char *text) {
    tc_buf_append_str(why, text);
    return err;
}

tc_err scrub_owns_archive(const struct scrub_env *env, const struct scrub_nodes *nodes,
                          struct tc_buf *why) {
    const struct evidence e = collect_evidence(nodes);
    enum archive_ownership standing = ARCHIVE_UNCLAIMED;
    uint64_t chain = 0;
    tc_err err = archive_identity_find(env->store, e.cluster_id, &standing);
    if (err == TC_OK && standing == ARCHIVE_OURS)
        return TC_OK;
    if (err == TC_OK)
        err = e.index != 0 ? system_chain_at(env, e.index, &chain) : TC_ENOTFOUND;
    if (err != TC_OK && err != TC_ENOTFOUND)
        return fail_with_reason(why, err, objstore_error_text(env->store, err));
    if (err == TC_OK)
        return chain == e.chain ? TC_OK : fail_with_reason(why, TC_EAUTH, ARCHIVE_FOREIGN_TEXT);
    if (standing == ARCHIVE_FOREIGN && e.cluster_id != 0)
        return fail_with_reason(why, TC_EAUTH, ARCHIVE_FOREIGN_TEXT);
    if (e.has_older_node && e.index == 0)
        return TC_OK;
    return fail_with_reason(
        why, TC_EUNAVAILABLE,
        "cannot confirm yet that this archive belongs to this cluster: if this persists, "
        "check --archive, the storage nodes and the archiver's /readyz");
}
