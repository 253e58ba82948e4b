#include "sim/suite/global/regions.h"

bool regions_enter_next(uint32_t *rest, uint32_t outer) {
    const bool more = *rest != 0 && life_ok();
    life.suite->region = more ? (uint32_t)__builtin_ctz(*rest) : outer;
    *rest &= *rest - 1;
    return more;
}

static const char *name_of(uint32_t region) {
    return life.suite->regions[region].name;
}

static bool describe(struct life_call *c, const char *table) {
    return life_call(c, "DescribeTable", "{'TableName':'%s'}", table);
}

static struct tc_slice find_replica(const struct life_call *c, uint32_t region) {
    struct tc_slice rest = life_call_get(c, "Table.Replicas"), replica;
    while ((replica = suite_json_next(&rest)).len > 0)
        if (suite_json_is(replica, "RegionName", name_of(region)))
            break;
    return replica;
}

static bool is_listed(const char *table, uint32_t region) {
    struct life_call c = {0};
    const bool listed = describe(&c, table) &&
                        (region == life.suite->region ? life_call_get(&c, "Table.Replicas").len > 0
                                                      : find_replica(&c, region).len > 0);
    life_call_deinit(&c);
    return listed;
}

/* A change is rejected while a region is unreachable, or after an earlier attempt has succeeded. */
static void request_update(const char *table, const char *action, uint32_t region, bool adds) {
    struct life_call c = {0};
    const uint64_t since_ns = life.suite->now_ns;
    const char *mode =
        strcmp(action, "Disassociate") == 0 ? ",'DisassociationMode':'WAIT_FOR_REPLICATION'" : "";
    suite_trace(life.suite, "---- %s of %s in %s, sent to %s", action, table, name_of(region),
                suite_here()->name);
    while (!life_call(&c, "UpdateTable",
                      "{'TableName':'%s','ReplicaUpdates':[{'%s':{'RegionName':'%s'%s}}]}", table,
                      action, name_of(region), mode) &&
           is_listed(table, region) != adds &&
           life_poll(since_ns, "%s of the replica in %s is rejected: %.*s", action, name_of(region),
                     TC_SLICE_ARGS(tc_buf_slice(&c.response)))) {
    }
    life_call_deinit(&c);
}

void regions_request_replica(const char *table, uint32_t region) {
    request_update(table, "Create", region, /* adds= */ true);
}

void regions_request_departure(const char *table, const char *action, uint32_t region) {
    request_update(table, action, region, /* adds= */ false);
}

void regions_await_listed(const char *table, uint32_t region) {
    const uint64_t since_ns = life.suite->now_ns;
    while (!is_listed(table, region) && life_poll(since_ns, "%s does not list the replica in %s",
                                                  suite_here()->name, name_of(region))) {
    }
}

static bool shows_members(const struct life_call *c, uint32_t members) {
    for (uint32_t i = 0; i < life.suite->region_count; i++) {
        const struct tc_slice replica = find_replica(c, i);
        const bool is_peer = members >> i & 1 && i != life.suite->region;
        if (is_peer ? !suite_json_is(replica, "ReplicaStatus", "ACTIVE") : replica.len > 0)
            return false;
    }
    return suite_json_is(tc_buf_slice(&c->response), "Table.TableStatus", "ACTIVE");
}

void regions_await_members(const char *table, uint32_t members) {
    struct life_call c = {0};
    const uint64_t since_ns = life.suite->now_ns;
    REGIONS_EACH(members) {
        while (!(describe(&c, table) && shows_members(&c, members)) &&
               life_poll(since_ns,
                         "%s should have the members %#x, but in %s it is '%.*s' with %.*s", table,
                         members, suite_here()->name,
                         TC_SLICE_ARGS(life_call_get(&c, "Table.TableStatus")),
                         TC_SLICE_ARGS(life_call_get(&c, "Table.Replicas")))) {
        }
    }
    life_call_deinit(&c);
}

void regions_await_deleted(const char *table) {
    struct life_call c = {0};
    const uint64_t since_ns = life.suite->now_ns;
    while (describe(&c, table) &&
           life_poll(since_ns, "%s is not deleted in %s", table, suite_here()->name)) {
    }
    life_call_deinit(&c);
}
