/* The two sources of a group's log: its replicas and the archive. Only log.c uses them. */
#ifndef TC_STREAMS_SERVE_SOURCE_H
#define TC_STREAMS_SERVE_SOURCE_H

#include "streams/serve/service_private.h"

struct stream_fetch {
    struct stream_group *group;
    const struct stream_shard
        *shard;     /* a source that is behind its start or known end is skipped */
    uint64_t first; /* 0: only the head */
    bool leader_only;
    bool relocate; /* read the placement record even if members are cached */

    struct stream_head head;
    struct stream_page page; /* without entries if the log ends before `first` */

    /* Evidence that entry `first` is permanently lost. A replica that is down provides none. */
    bool dropped;        /* a majority of the replicas, or all that exist, have trimmed it */
    bool deleted;        /* the group has no replicas */
    bool cut;            /* the manifest continues after the entry, but has no segment for it */
    uint64_t resumes_at; /* the lowest later index that a source has; 0: unknown */
};

static inline void stream__note_resumption(struct stream_fetch *f, uint64_t index) {
    if (index > f->first && (f->resumes_at == 0 || index < f->resumes_at))
        f->resumes_at = index;
}

/* Errors   TC_ESTALE  a replica has trimmed the entry, and none served it; TC_EUNAVAILABLE */
TC_MUST_USE tc_err stream__fetch_from_replicas(struct stream_task *t, struct stream_fetch *f);
/* Errors   TC_ENOTFOUND  the group has no manifest
 *          TC_ECORRUPT   the entry's segment is missing or damaged
 *          those of the object store */
TC_MUST_USE tc_err stream__fetch_from_archive(struct stream_task *t, struct stream_fetch *f);

#endif
