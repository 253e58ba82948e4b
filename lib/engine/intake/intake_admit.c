/* Admits only the offers of the cluster that owns the archive.
 *
 * An offer whose identity the archive records (identity.h) is admitted. Other offers come from
 * another cluster, from a cluster whose archive predates identities, or from a node that has no
 * identity to send: an older release, or a restored node before autoadmin has reached it.
 *
 * These offers must prove themselves by chain hash. A log that holds a write has a hash that no
 * other cluster can produce; a log without a write can be identical in two clusters and proves
 * nothing. Only the system group's log gets an identity recorded, because a second cluster may
 * have added groups of its own to an archive that had no identity. */
#include "engine/intake/intake_private.h"

#include "base/mutant.h"
#include "engine/system/system.h"

#include <inttypes.h>
#include <stdio.h>

void intake_require_owner(struct intake *in) {
    in->requires_owner = true;
}

/* ---- proof by chain hash */

static bool has_write_up_to(const struct intake *in, const struct intake_group *g, uint64_t index) {
    const struct archive_manifest *m = &g->manifest;
    uint64_t chain = 0;
    if (index == intake__archived_end(in, g, &chain))
        return intake__newest_ms(in, g) != 0;
    for (size_t i = 0; i < m->segment_count && m->segments[i].last <= index; i++)
        if (m->segments[i].last_ms != 0)
            return true;
    return m->snapshot_count > 0 && m->snapshots[0].index <= index && m->snapshots[0].wall_ms != 0;
}

/* Report whether the offer has a chain hash that matches the archive at an index after a write. */
static tc_err check_proof(struct intake *in, const struct intake_group *g,
                          const struct intake_offer *o, bool *ret_proves) {
    const struct archive_segment *s = &o->segment;
    bool has_entries = s->entries.len > 0;
    uint64_t index = has_entries ? s->first - 1 : s->last, chain = 0;
    *ret_proves = false;
    if (s->first == 0 || !has_write_up_to(in, g, index))
        return TC_OK;
    tc_err err = intake__chain_at(in, g, index, &chain);
    *ret_proves = err == TC_OK && chain == (has_entries ? s->chain_before : s->chain_after);
    return err == TC_ENOTFOUND || err == TC_ECORRUPT ? TC_OK : err;
}

static bool rejects_end(const struct intake *in, const struct intake_group *g,
                        const struct intake_offer *o) {
    uint64_t chain = 0;
    return o->rejected_index != 0 && o->rejected_index == intake__archived_end(in, g, &chain) &&
           o->rejected_chain == chain;
}

/* ---- the recorded identity */

static void accept_owner(struct intake *in, uint64_t cluster_id) {
    in->owner.proven = true;
    in->owner.disproven = false;
    if (cluster_id != 0)
        in->owner.cluster_id = cluster_id;
}

/* Queries reuse the last result for up to a second, because a rejected cluster keeps sending
 * them. */
static tc_err look_up_identity(struct intake *in, const struct intake_offer *o) {
    struct intake_owner *owner = &in->owner;
    if (owner->looked_up && owner->looked_up_id == o->cluster_id && o->segment.entries.len == 0)
        return TC_OK;
    TC_TRY(archive_identity_find(in->store, o->cluster_id, &owner->standing));
    owner->looked_up = true;
    owner->looked_up_id = o->cluster_id;
    return TC_OK;
}

static tc_err adopt_identity(struct intake *in, uint64_t cluster_id) {
    if (cluster_id != 0)
        TC_TRY(archive_identity_adopt(in->store, cluster_id));
    accept_owner(in, cluster_id);
    return TC_OK;
}

/* Claim an archive that has no owner and no system tables. A cluster that has an archive elsewhere
 * was given the wrong bucket (intake_listing.c) and must not claim this one. */
static tc_err claim_archive(struct intake *in, const struct intake_offer *o) {
    if (o->segment.entries.len == 0 ||
        ((o->known_archived != 0 || in->missed_archive) && !in->begins_anew))
        return TC_OK;
    tc_err err = o->cluster_id != 0 ? archive_identity_claim(in->store, o->cluster_id) : TC_OK;
    if (err == TC_OK)
        accept_owner(in, o->cluster_id);
    return err == TC_EEXISTS ? TC_ESTALE : err;
}

/* A copy has the cluster's identity too. It is rejected unless the operator lets it replace the
 * original. It then gets a timeline, which tells later archivers that it is the archive. */
static tc_err adopt_or_reject_copy(struct intake *in, const struct intake_offer *o) {
    struct tc_buf run = {0};
    bool changed = false; /* this process has cached nothing of the original */
    if (in->timeline.hash != 0)
        return TC_OK;
    const tc_err err = objstore_get(in->store, ARCHIVE_COPY_RUN_KEY, &run);
    tc_buf_deinit(&run);
    if (err != TC_OK && err != TC_ECORRUPT)
        return err == TC_ENOTFOUND ? TC_OK : err;
    if (in->begins_anew) {
        TC_TRY(archive_timeline_begin(in->store, /* nonce= */ o->known_archived));
        return archive_timeline_check(in->store, &in->timeline, &changed);
    }
    (void)snprintf(in->why, sizeof in->why,
                   "--archive names a copy of the archive: set it to the original, or see "
                   "docs/runbooks/archive-down.md if that is lost");
    return TC_EUNAVAILABLE;
}

/* ---- the decision */

/* The system group still learns the archive's end, so that it can prove itself. */
static tc_err reject_foreign_offer(struct intake *in, struct intake_group *g,
                                   const struct intake_offer *o, struct intake_reply *reply) {
    (void)snprintf(in->why, sizeof in->why, "%s", ARCHIVE_FOREIGN_TEXT);
    in->counters.foreign_offers++;
    if (o->segment.group_id != SYSTEM_GID)
        return TC_EAUTH;
    reply->archived = intake__archived_end(in, g, &reply->archived_chain);
    (void)snprintf(reply->rejection, sizeof reply->rejection, "%s", in->why);
    return TC_OK;
}

static tc_err postpone_offer(struct intake *in, const struct intake_offer *o) {
    (void)snprintf(in->why, sizeof in->why,
                   "group %" PRIu64 " is not archived until the cluster has shown that this "
                   "archive is its own: check --archive, and that the system group has a leader",
                   o->segment.group_id);
    return TC_EUNAVAILABLE;
}

/* The archive records no identity, or the offer carries none. */
static tc_err admit_without_identity(struct intake *in, const struct intake_offer *o) {
    struct intake_group *g = NULL;
    bool proven = false;
    if (in->owner.proven)
        return TC_OK;
    TC_TRY(intake__load_group(in, o->segment.group_id, &g));
    TC_TRY(check_proof(in, g, o, &proven));
    in->owner.proven = proven;
    return proven || o->segment.entries.len == 0 ? TC_OK : postpone_offer(in, o);
}

/* Reload the system group if necessary, because a claim must not be based on an old listing. */
static tc_err load_system(struct intake *in, const struct intake_offer *o,
                          struct intake_group **ret_system) {
    TC_TRY(intake__load_group(in, SYSTEM_GID, ret_system));
    if (o->segment.entries.len > 0 && !in->owner.proven && intake__newest_ms(in, *ret_system) == 0)
        return intake__reload(in, *ret_system);
    return o->segment.group_id == SYSTEM_GID ? intake__refresh(in, *ret_system, o) : TC_OK;
}

tc_err intake__admit(struct intake *in, const struct intake_offer *o, struct intake_reply *reply) {
    struct intake_owner *owner = &in->owner;
    struct intake_group *system = NULL;
    bool proven = false;
    if (!in->requires_owner || TC_MUTANT("archiver-admits-other-cluster") ||
        (o->cluster_id != 0 && o->cluster_id == owner->cluster_id))
        return TC_OK;
    if (o->cluster_id == 0 && owner->proven && o->segment.group_id != SYSTEM_GID)
        return TC_OK;
    TC_TRY(look_up_identity(in, o));
    const enum archive_ownership standing = owner->standing;
    if (standing == ARCHIVE_OURS) {
        TC_TRY(adopt_or_reject_copy(in, o));
        accept_owner(in, o->cluster_id);
        return TC_OK;
    }
    TC_TRY(load_system(in, o, &system));
    if (standing == ARCHIVE_UNCLAIMED && intake__newest_ms(in, system) == 0)
        return claim_archive(in, o);
    if (o->segment.group_id == SYSTEM_GID) {
        TC_TRY(check_proof(in, system, o, &proven));
        if (proven)
            return adopt_identity(in, o->cluster_id);
        owner->disproven |= rejects_end(in, system, o);
        owner->proven &= !owner->disproven || owner->cluster_id != 0;
    }
    if (owner->disproven || (standing == ARCHIVE_FOREIGN && o->cluster_id != 0))
        return reject_foreign_offer(in, system, o, reply);
    return admit_without_identity(in, o);
}

/* Only a leader can disprove an archive without an identity. A replica that took its end for
 * evidence of a rollback would prevent that leader's election. */
bool intake__may_be_foreign(const struct intake *in, const struct intake_offer *o) {
    const struct intake_owner *owner = &in->owner;
    return owner->looked_up && owner->standing == ARCHIVE_UNCLAIMED && !owner->proven &&
           o->cluster_id != 0 && o->known_archived == 0 && o->segment.first == 0;
}
