/* The format level from which a cluster may use each feature (docs/internals/formats/README.md).
 *
 * Below that level, a daemon of an older release may still be running. The level of a released
 * feature never changes. */
#ifndef TC_CORE_CLUSTER_FORMAT_LEVELS_H
#define TC_CORE_CLUSTER_FORMAT_LEVELS_H

enum {
    FORMAT_LEVEL_BUNDLES = 2,          /* the archiver writes bundles */
    FORMAT_LEVEL_SHARED_MANIFESTS = 2, /* daemons other than the archiver write manifests */
    FORMAT_LEVEL_TRANSACTIONS = 2,

    FORMAT_LEVEL_ARCHIVE_IDENTITY = 3, /* builds that read this level report an identity */
    FORMAT_LEVEL_ARCHIVER_SHARES = 3,  /* all nodes divide groups among archivers */
    FORMAT_LEVEL_BULK_PUTS = 3,
    FORMAT_LEVEL_ENCRYPTION = 3,
    FORMAT_LEVEL_FINAL_SCHEMAS = 3, /* every autoadmin sends final schemas */
    FORMAT_LEVEL_GLOBAL_TABLES = 3,
    FORMAT_LEVEL_IDENTITIES = 3,
    FORMAT_LEVEL_ION_AND_FILTERS = 3, /* older daemons would run a job and ignore both */
    FORMAT_LEVEL_LARGE_CLUSTERS = 3,  /* see cluster_limits.h */
    FORMAT_LEVEL_RESOURCE_POLICIES = 3,
    FORMAT_LEVEL_RESTORE_PLANS = 3,   /* all daemons restore backups from their plans */
    FORMAT_LEVEL_SCRUBBER_SHARES = 3, /* scrubbers write their records */
    FORMAT_LEVEL_SEALED_MANIFESTS = 3,
    FORMAT_LEVEL_SORTED_RUNS = 3,
    FORMAT_LEVEL_STAMP_TIMES = 3, /* stamps hold the time */
    FORMAT_LEVEL_STREAMS = 3,
    FORMAT_LEVEL_TOKEN_CLAIMS = 3, /* transactions claim their tokens */

    FORMAT_LEVEL_ARCHIVE_GAPS = 4,      /* jobs tell a gap from a trimmed range */
    FORMAT_LEVEL_ARCHIVE_POSITIONS = 4, /* restore points have log positions */
    FORMAT_LEVEL_AUTO_SCALING = 4,      /* table records hold scalable targets */
    FORMAT_LEVEL_DELAYED_VERSIONS = 4,  /* a global item's version can be older than its entry */
    FORMAT_LEVEL_EARLY_DROPS = 4,       /* a table's record may still have a dropped ID */
    FORMAT_LEVEL_EVENTS = 4,            /* storage nodes save the history of events */
    FORMAT_LEVEL_FINAL_KEYS = 4,        /* older routers may return one as LastEvaluatedKey */
    FORMAT_LEVEL_ITEM_UNITS = 4,        /* the outcomes of transactions have item_units */
    FORMAT_LEVEL_KEY_RETIREMENT = 4,
    FORMAT_LEVEL_LONG_KEYS = 4,      /* see ARCHIVE_SHORT_KEY_BYTES_MAX */
    FORMAT_LEVEL_NUL_NAMES = 4,      /* attribute names may contain U+0000 */
    FORMAT_LEVEL_ORIGIN = 4,         /* see engine/system/origin.h */
    FORMAT_LEVEL_PENDING_CHECKS = 4, /* see restore/recovery/recover_pending.h */
    FORMAT_LEVEL_STREAM_JOURNAL = 4, /* see services/streams/serve/journal.h */
    FORMAT_LEVEL_STREAM_TAGS = 4,
    FORMAT_LEVEL_TOMBSTONES = 4, /* an older tercet-streams assumes the groups are gone */
    FORMAT_LEVEL_VECTOR_INDEXES = 4,

    FORMAT_LEVEL_NEWEST = 4, /* that this build reads */
};

#endif
