#include "daemon/kinds.h"

#include <string.h>

const struct daemon_kind daemon_kinds[DAEMON_KIND_COUNT] = {
    /* Storage has the highest port, because each of its --store-threads takes one more. */
    [DAEMON_STORAGE] = {.name = "storage",
                        .rpc_port = 7110,
                        .stop_stage = DAEMON_STOP_LAST,
                        .upgrade_rank = 2,
                        .peers = DAEMON_BIT(DAEMON_MEMDS) | DAEMON_BIT(DAEMON_ARCHIVER),
                        .needs = DAEMON_NEEDS_DISK | DAEMON_NEEDS_ROOT_KEY},
    [DAEMON_ROUTER] = {.name = "router",
                       .rpc_port = 7103,
                       .stop_stage = DAEMON_STOP_ROUTERS,
                       .upgrade_rank = 9,
                       .certificate_role = "router",
                       .peers = DAEMON_BIT(DAEMON_MEMDS) | DAEMON_BIT(DAEMON_GAC),
                       .needs = DAEMON_NEEDS_ROOT_KEY | DAEMON_NEEDS_REGION},
    [DAEMON_MEMDS] = {.name = "memds",
                      .rpc_port = 7101,
                      .stop_stage = DAEMON_STOP_LAST,
                      .upgrade_rank = 0,
                      .peers = DAEMON_BIT(DAEMON_MEMDS)},
    [DAEMON_GAC] = {.name = "gac",
                    .rpc_port = 7102,
                    .stop_stage = DAEMON_STOP_LAST,
                    .upgrade_rank = 1,
                    .is_optional = true},
    [DAEMON_ARCHIVER] = {.name = "archiver",
                         .rpc_port = 7104,
                         .stop_stage = DAEMON_STOP_LAST,
                         .upgrade_rank = 3,
                         .needs = DAEMON_NEEDS_ARCHIVE | DAEMON_NEEDS_ROOT_KEY},
    [DAEMON_SCRUBBER] = {.name = "scrubber",
                         .rpc_port = 7105,
                         .stop_stage = DAEMON_STOP_FIRST,
                         .upgrade_rank = 4,
                         .peers = DAEMON_BIT(DAEMON_STORAGE),
                         .needs = DAEMON_NEEDS_DISK | DAEMON_NEEDS_ARCHIVE | DAEMON_NEEDS_ROOT_KEY},
    /* The backup daemon is optional, because the scrubber can run the jobs. */
    [DAEMON_BACKUP] = {.name = "backup",
                       .rpc_port = 7108,
                       .stop_stage = DAEMON_STOP_FIRST,
                       .upgrade_rank = 5,
                       .peers = DAEMON_BIT(DAEMON_STORAGE),
                       .needs = DAEMON_NEEDS_DISK | DAEMON_NEEDS_ARCHIVE | DAEMON_NEEDS_ROOT_KEY,
                       .is_optional = true},
    [DAEMON_AUTOADMIN] = {.name = "autoadmin",
                          .rpc_port = 7106,
                          .stop_stage = DAEMON_STOP_FIRST,
                          .upgrade_rank = 7,
                          .peers = DAEMON_BIT(DAEMON_STORAGE)},
    [DAEMON_CANARY] = {.name = "canary",
                       .rpc_port = 7107,
                       .stop_stage = DAEMON_STOP_FIRST,
                       .upgrade_rank = 12,
                       .certificate_role = "monitor",
                       .peers = DAEMON_BIT(DAEMON_ROUTER),
                       .needs = DAEMON_NEEDS_REGION | DAEMON_NEEDS_ACCESS_KEY,
                       .is_optional = true},
    [DAEMON_STREAMS] = {.name = "streams",
                        .rpc_port = 7109,
                        .stop_stage = DAEMON_STOP_STREAMS,
                        .upgrade_rank = 6,
                        .peers = DAEMON_BIT(DAEMON_STORAGE),
                        .needs = DAEMON_NEEDS_ARCHIVE | DAEMON_NEEDS_ROOT_KEY,
                        .is_optional = true},
    [DAEMON_TRIGGER] = {.name = "trigger",
                        .rpc_port = 7100,
                        .stop_stage = DAEMON_STOP_FIRST,
                        .upgrade_rank = 10,
                        .peers = DAEMON_BIT(DAEMON_STORAGE) | DAEMON_BIT(DAEMON_ROUTER),
                        .needs =
                            DAEMON_NEEDS_ROOT_KEY | DAEMON_NEEDS_REGION | DAEMON_NEEDS_ACCESS_KEY,
                        .is_optional = true},
    [DAEMON_REPLICATOR] = {.name = "replicator",
                           .rpc_port = 7099,
                           .stop_stage = DAEMON_STOP_FIRST,
                           .upgrade_rank = 8,
                           .peers = DAEMON_BIT(DAEMON_STORAGE) | DAEMON_BIT(DAEMON_MEMDS) |
                                    DAEMON_BIT(DAEMON_GAC),
                           .needs = DAEMON_NEEDS_REGION,
                           .is_optional = true},
    [DAEMON_CONSOLE] = {.name = "console",
                        .rpc_port = 7098,
                        .stop_stage = DAEMON_STOP_FIRST,
                        .upgrade_rank = 11,
                        .peers = DAEMON_BIT(DAEMON_STORAGE) | DAEMON_BIT(DAEMON_ROUTER),
                        .needs = DAEMON_NEEDS_REGION,
                        .is_optional = true},
};

const struct daemon_kind *daemon_kind_find(const char *name) {
    for (size_t i = 0; i < DAEMON_KIND_COUNT; i++)
        if (strcmp(daemon_kinds[i].name, name) == 0)
            return &daemon_kinds[i];
    return NULL;
}

bool daemon_kind_needs(const char *name, enum daemon_need need) {
    const struct daemon_kind *kind = daemon_kind_find(name);
    return kind != NULL && (kind->needs & need) != 0;
}
