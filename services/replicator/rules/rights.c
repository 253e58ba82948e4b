#include "replicator/rules/rights.h"

bool rights_has_one_operation(const Tercet__Pb__RegionRequest *q) {
    const int count = !!q->sync + !!q->check + !!q->rows + !!q->change + !!q->hold + !!q->group +
                      !!q->forward + !!q->status + !!q->ping;
    return count == 1;
}

static bool is_forced(const Tercet__Pb__RegionRequest *q) {
    return q->change && q->change->kind == TERCET__PB__REGION_CHANGE_KIND__REGION_FORCE;
}

bool rights_allow_region(const Tercet__Pb__RegionRequest *q) {
    return !q->status && !is_forced(q);
}

bool rights_allow_role(enum rpc_role role, const Tercet__Pb__RegionRequest *q) {
    switch (role) {
    case RPC_ROLE_UNRESTRICTED:
        return !q->sync && !q->check && !q->rows;
    case RPC_ROLE_ROUTER:
        return (q->change && !is_forced(q)) || q->forward || q->ping;
    case RPC_ROLE_MONITOR:
        break;
    }
    return q->status;
}
