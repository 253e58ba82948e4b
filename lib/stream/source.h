/* The two sources of a group's log: its replicas and the archive. Only log.c uses them. */
#ifndef TC_STREAM_SOURCE_H
#define TC_STREAM_SOURCE_H

#include "stream/service_private.h"

struct stream_fetch {
    struct stream_group *group;
    const struct stream_shard
        *shard;     /* a source that is behind its start or known end is skipped */
    uint64_t first; /* 0: only the head */
    bool leader_only;

    struct stream_head head;
    struct stream_page page; /* without entries if the log ends before `first` */
};

/* Errors   TC_ESTALE  a replica has trimmed the entry, and none served it; TC_EUNAVAILABLE */
TC_MUST_USE tc_err stream__fetch_from_replicas(struct stream_task *t, struct stream_fetch *f);
/* Errors   TC_ENOTFOUND  the group has no manifest
 *          TC_ECORRUPT   the entry was trimmed, or its segment is missing or damaged
 *          those of the object store */
TC_MUST_USE tc_err stream__fetch_from_archive(struct stream_task *t, struct stream_fetch *f);

#endif
