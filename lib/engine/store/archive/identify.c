/* Reports the fields that let other daemons check that an archive belongs to this cluster. */
#include "engine/store/archive/archive.h"
#include "engine/store/cluster/directory.h"
#include "engine/store/group/log.h"
#include "engine/store/replica/replica.h"

void store__archive_identify(const struct store *s, Tercet__Pb__NodeInfoReply *reply) {
    const struct replica *r = store__find(s, STORE_SYSTEM_GID);
    reply->cluster_id = store__directory_cluster_id(s);
    if (r != NULL && r->paxos != NULL && s->options.archive_required &&
        store__log_chain_at(r, r->status.archived, &reply->system_archived_chain))
        reply->system_archived = r->status.archived;
}
