/* Global tables without a network: requests, descriptions, and settings from one replica's record
 * to another's. */
#include "router/api/decode/api_decode.h"
#include "router/exec/exec_operations.h"
#include "router/exec/replicas/exec_replica_change.h"
#include "schema/settings.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>

#include <cmocka.h>

#define STATUS(name)  TERCET__PB__TABLE_STATUS__TABLE_##name
#define STAGE(name)   TERCET__PB__GLOBAL_STAGE__STAGE_##name
#define CAPTURE(name) TERCET__PB__CAPTURE_STATE__CAPTURE_##name
#define NEW(type)     proto_arena_new(&arena, &tercet__pb__##type##__descriptor)
#define COPY(message) proto_arena_copy(&arena, &(message)->base)
#define UNITS         "'ProvisionedThroughput':{'ReadCapacityUnits':5,'WriteCapacityUnits':5}"
#define KEY           "'KeySchema':[{'AttributeName':'p','KeyType':'HASH'}]"
#define READS(n)      "'ProvisionedThroughputOverride':{'ReadCapacityUnits':" #n "}"
#define ACTIONS(list) "{'TableName':'tab','ReplicaUpdates':[" list "]"
#define UPDATE(more)  ACTIONS("{'Update':{'RegionName':'eu'," more "}}") "}"
#define CREATE        "{'Create':{'RegionName':'ap'}}"

static struct tc_arena arena;
static struct api_decoder decoder;
static const struct exec_limits limits = {.table_units_max = 40000};
static struct exec_settings context = {.diag = &decoder.text, .now_ms = 1000, .limits = &limits};
static Tercet__Pb__GlobalConfig *config;
static Tercet__Pb__TableDescriptor *us, *eu; /* both point to `config` */

static char *text(const char *s) {
    return proto_arena_text(&arena, tc_slice_str(s));
}

static void *decode(const char *target, const char *quoted) {
    char *json = text(quoted);
    for (char *at = json; (at = strchr(at, '\'')) != NULL;)
        *at = '"';
    return api_decode(&decoder, api_op_find(tc_slice_str(target)), tc_slice_str(json), &arena);
}

/* Apply the settings, and check that doing so again changes nothing. */
static bool apply(Tercet__Pb__TableDescriptor *d) {
    bool applied = schema_settings_apply(d, 2000, &arena);
    struct tc_slice once = proto_arena_pack(&arena, &d->base);
    assert_int_equal(schema_settings_apply(d, 3000, &arena), applied);
    assert_true(tc_slice_eq(once, proto_arena_pack(&arena, &d->base)));
    return applied;
}

/* Do the work of autoadmin and tercet-streams. */
static void finish_work(Tercet__Pb__TableDescriptor *d) {
    d->status = STATUS(ACTIVE);
    if (d->n_indexes > 0 && d->indexes[0]->status == STATUS(DELETING))
        d->n_indexes = 0;
    for (size_t i = 0; i < d->n_indexes; i++) {
        d->indexes[i]->status = STATUS(ACTIVE);
        d->indexes[i]->table_id = 7;
    }
    for (size_t i = 0; i < d->n_captures; i++)
        if (d->captures[i]->state == CAPTURE(ENABLING))
            d->captures[i]->state = CAPTURE(ENABLED);
}

static Tercet__Pb__TableDescriptor *add_replica(const char *region) {
    Tercet__Pb__GlobalState *g = NEW(global_state);
    Tercet__Pb__GlobalMember *m = NEW(global_member);
    config->members = proto_arena_grow(&arena, config->members, config->n_members, sizeof(void *));
    config->members[config->n_members++] = m;
    m->region = text(region);
    g->self = m->number = (uint32_t)config->n_members;
    g->config = config;
    Tercet__Pb__TableDescriptor *d =
        schema_settings_new_table("tab", g, (uint8_t[16]){0}, 1500, &arena);
    TC_ASSERT(d != NULL);
    finish_work(d);
    assert_true(apply(d) && d->n_captures == 0);
    g->stage = STAGE(SERVING);
    assert_false(apply(d));
    finish_work(d);
    assert_true(apply(d));
    return d;
}

static int set_up(void **state) {
    (void)state;
    Tercet__Pb__TableDescriptor *d = malloc(sizeof *d);
    const struct api_create_table *in = decode(
        "DynamoDB_20120810.CreateTable",
        "{'TableName':'tab','AttributeDefinitions':[{'AttributeName':'p','AttributeType':'S'}]," KEY
        "," UNITS
        ",'GlobalSecondaryIndexes':[{'IndexName':'idx','Projection':{'ProjectionType':'ALL'}," KEY
        "," UNITS "}]}");
    context.region = TC_SLICE_LIT("us");
    assert_int_equal(exec__new_table(&context, in, d), API_OK);
    config = NEW(global_config);
    config->number = 1;
    config->settings = proto_bytes(schema_settings_of(d, &arena));
    tercet__pb__table_descriptor__free_unpacked(d, NULL);
    us = add_replica("us");
    eu = add_replica("eu");
    return 0;
}

static int tear_down(void **state) {
    (void)state;
    api_decoder_deinit(&decoder);
    tc_arena_deinit(&arena);
    return 0;
}

static bool plan(const char *json, Tercet__Pb__RegionChange *ret_change) {
    const struct api_update_table *in = decode("DynamoDB_20120810.UpdateTable", json);
    return in && exec__replica_change(&context, in->replica_updates.items, us, &arena,
                                      ret_change) == API_OK;
}

static void override_in_eu(const char *json) {
    Tercet__Pb__RegionChange change = {0};
    assert_true(plan(json, &change));
    config->members[1]->overrides = change.overrides;
    assert_true(apply(eu));
}

/* Do the sequencer's work for a request that changed a copy of `before`. */
static void issue(const Tercet__Pb__TableDescriptor *before,
                  const Tercet__Pb__TableDescriptor *after) {
    Tercet__Pb__RegionChange change;
    assert_int_equal(exec__settings_change(&context, before, after, &arena, &change), API_OK);
    schema_settings_replace(config, proto_slice(change.settings), &arena);
    config->members[before->global->self - 1]->overrides = change.overrides;
}

static void invalid_requests_are_explained(void **state) {
    (void)state;
    static const char *const cases[][2] = {
        {ACTIONS(CREATE) ",'TableClass':'STANDARD'}", "Replica modification must be the only"},
        {ACTIONS(CREATE) ",'MultiRegionConsistency':'STRONG'}", "zones are the sites"},
        {ACTIONS(CREATE) ",'GlobalTableWitnessUpdates':[" CREATE "]}", "zones are the sites"},
        {ACTIONS(CREATE "," CREATE) "}", "more than one create or delete"},
        {ACTIONS(CREATE ",{'Delete':{'RegionName':'eu'}}") "}", "more than one type"},
        {ACTIONS("{}") "}", "no actions specified"},
        {ACTIONS("{'Create':{'RegionName':'us'}}") "}", "the local region"},
        {ACTIONS("{'Create':{'RegionName':'eu'}}") "}", "already existed"},
        {ACTIONS("{'Delete':{'RegionName':'eu\\u0000'}}") "}", "not a region name"},
        {ACTIONS("{'Delete':{'RegionName':'ap'}}") "}", "without these replicas: [ap]"},
        {ACTIONS("{'Disassociate':{'RegionName':'eu','DisassociationMode':'WAIT_FOR_"
                 "REPLICATION'}}") "}",
         "to region eu"},
        {UPDATE("'GlobalSecondaryIndexes':[{'IndexName':'idx'}]"), "no actions specified"},
        {UPDATE("'GlobalSecondaryIndexes':[{'IndexName':'nope'," READS(1) "}]"), "index: nope"},
        {UPDATE("'KMSMasterKeyId':'a key'"), "the id, alias or ARN of a key"},
        {UPDATE("'OnDemandThroughputOverride':{'MaxReadRequestUnits':1}"), "is PROVISIONED"},
        {UPDATE(READS(40001)), "above the per table maximum"},
    };
    Tercet__Pb__RegionChange change;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        assert_false(plan(cases[i][0], &change));
        const char *message = proto_arena_text(&arena, tc_buf_slice(&decoder.text));
        if (strstr(message, cases[i][1]) == NULL)
            fail_msg("%s: %s", cases[i][0], message);
    }
    assert_true(plan(ACTIONS(CREATE) ",'MultiRegionConsistency':'EVENTUAL'}", &change));
    us->name = text(SYSTEM_TOKEN_TABLE);
    assert_false(plan(ACTIONS(CREATE) "}", &change));
}

static void expect_status(enum api_table_status table, const char *replica) {
    struct api_table_description t = {.status = (enum api_table_status)exec__local_status(us)};
    exec__describe_replicas(us, &arena, &t);
    assert_int_equal(t.status, table);
    assert_string_equal(t.replica_count ? t.replicas[0].status : "", replica);
}

static void statuses_follow_the_members(void **state) {
    (void)state;
    Tercet__Pb__GlobalPeer *peer = NEW(global_peer);
    expect_status(API_TABLE_UPDATING, "CREATING");
    us->global->peers = proto_arena_grow(&arena, NULL, 0, sizeof(void *));
    us->global->peers[us->global->n_peers++] = peer;
    peer->member = 2;
    peer->failure = text("the name is in use");
    expect_status(API_TABLE_ACTIVE, "CREATION_FAILED");
    peer->failure = text("");
    peer->stage = STAGE(SERVING);
    expect_status(API_TABLE_UPDATING, "UPDATING");
    peer->applied_number = config->number;
    expect_status(API_TABLE_ACTIVE, "ACTIVE");
    config->members[1]->departure = TERCET__PB__GLOBAL_DEPARTURE__DEPARTURE_DELETE;
    expect_status(API_TABLE_UPDATING, "DELETING");
    assert_int_equal(exec__local_status(eu), STATUS(DELETING));
    us->global->stage = STAGE(STARTING);
    expect_status(API_TABLE_CREATING, "DELETING");
    us->global->stage = STAGE(DISSOLVING);
    expect_status(API_TABLE_UPDATING, "");
}

static void overrides_stay_in_their_region(void **state) {
    (void)state;
    override_in_eu(UPDATE(READS(9000) ",'TableClassOverride':'STANDARD_INFREQUENT_ACCESS'"));
    override_in_eu(UPDATE("'GlobalSecondaryIndexes':[{'IndexName':'idx'," READS(8) "}]"));
    Tercet__Pb__TableDescriptor *after = COPY(eu);
    after->wcu = 6;
    issue(eu, after);
    assert_true(apply(us) && apply(eu));
    assert_true(us->wcu == 6 && us->rcu == 5 && us->indexes[0]->rcu == 5 && !*us->table_class);
    assert_true(eu->wcu == 6 && eu->rcu == 9000 && eu->indexes[0]->rcu == 8 && *eu->table_class);
    assert_true(us->partitions_wanted == 1 && eu->partitions_wanted == 3);
    override_in_eu(UPDATE(READS(5)));
    assert_int_equal(config->members[1]->overrides->rcu, 0);
    after = COPY(us);
    after->indexes[0]->rcu = 7;
    issue(us, after);
    assert_true(apply(eu) && eu->indexes[0]->rcu == 7);
}

static void a_recreated_index_is_built_again(void **state) {
    (void)state;
    Tercet__Pb__RegionChange change;
    Tercet__Pb__TableDescriptor *after = COPY(us);
    uint64_t version = eu->schema_version;
    after->indexes[0]->created_ms++;
    issue(us, after);
    eu->status = STATUS(CREATING);
    assert_false(apply(eu));
    assert_int_equal(eu->schema_version, version);
    finish_work(eu);
    assert_false(apply(eu));
    assert_true(eu->indexes[0]->status == STATUS(DELETING) && eu->schema_version == version + 1);
    finish_work(eu);
    /* Settings from this record would lack the index. */
    assert_int_equal(exec__settings_change(&context, eu, eu, &arena, &change), API_RESOURCE_IN_USE);
    assert_true(apply(eu));
    assert_true(eu->n_indexes == 1 && eu->indexes[0]->id == 2 && eu->indexes[0]->table_id == 0);
    assert_int_equal(eu->status, STATUS(UPDATING));
}

static void settings_can_change_while_the_stream_is_being_enabled(void **state) {
    (void)state;
    us->captures[0]->state = CAPTURE(ENABLING);
    Tercet__Pb__TableDescriptor *after = COPY(us);
    after->wcu = 6;
    issue(us, after);
    assert_true(apply(eu) && eu->wcu == 6);
}

static void a_restored_replica_gets_new_captures(void **state) {
    (void)state;
    Tercet__Pb__Capture **deferred = proto_arena_grow(&arena, eu->captures, 1, sizeof(void *));
    deferred[1] = NEW(capture);
    deferred[1]->kind = TERCET__PB__CAPTURE_KIND__CAPTURE_KINESIS;
    deferred[1]->id = 9000;
    deferred[1]->kinesis_arn = text("arn");
    eu->captures[0]->state = CAPTURE(DISABLED);
    eu->global->deferred_captures = deferred;
    eu->global->n_deferred_captures = 2;
    eu->global->stage = STAGE(FILLING);
    assert_true(apply(eu) && eu->n_captures == 1);
    eu->global->stage = STAGE(STARTING);
    assert_false(apply(eu));
    assert_true(eu->n_captures == 3 && eu->captures[1]->id == 9001);
    assert_string_equal(eu->captures[2]->kinesis_arn, "arn");
    finish_work(eu);
    assert_true(apply(eu) && eu->global->n_deferred_captures == 0);
}

#define EXPECT_INVALID(field, value)                                                               \
    do {                                                                                           \
        Tercet__Pb__TableDescriptor *s = COPY(us);                                                 \
        s->field = (value);                                                                        \
        assert_false(schema_settings_are_valid(schema_settings_of(s, &arena), NULL));              \
    } while (0)

static void unusable_settings_are_not_applied(void **state) {
    (void)state;
    EXPECT_INVALID(n_keys, 0);
    EXPECT_INVALID(keys[0]->type, text("SS"));
    EXPECT_INVALID(keys[0]->name, proto_bytes(TC_SLICE_LIT("\xff")));
    EXPECT_INVALID(wcu, 0);
    EXPECT_INVALID(rcu, UINT64_MAX);
    EXPECT_INVALID(ttl_enabled, true);
    EXPECT_INVALID(table_class, text("COLD"));
    EXPECT_INVALID(indexes[0]->n_hash_keys, 0);
    EXPECT_INVALID(indexes[0]->name, text("a/b"));
    Tercet__Pb__TableDescriptor *after = COPY(us);
    after->keys[0]->name = proto_bytes(TC_SLICE_LIT("other"));
    after->wcu = 6;
    issue(us, after);
    assert_true(!apply(eu) && eu->wcu == 5);
}

static void vector_definitions_are_validated(void **state) {
    (void)state;
    Tercet__Pb__IndexDescriptor *x = us->indexes[0];
    x->vector = proto_arena_new(&arena, &tercet__pb__vector_definition__descriptor);
    x->vector->attribute = proto_bytes(TC_SLICE_LIT("vector"));
    x->vector->dimensions = 4096;
    EXPECT_INVALID(billing, TERCET__PB__BILLING_MODE__BILLING_PROVISIONED);
    us->billing = TERCET__PB__BILLING_MODE__BILLING_ON_DEMAND;
    us->rcu = us->wcu = x->rcu = x->wcu = 0;
    assert_true(schema_settings_are_valid(schema_settings_of(us, &arena), NULL));
    EXPECT_INVALID(indexes[0]->global, false);
    EXPECT_INVALID(indexes[0]->max_write_units, 1);
    EXPECT_INVALID(indexes[0]->vector->dimensions, 0);
    EXPECT_INVALID(indexes[0]->vector->dimensions, 4097);
    EXPECT_INVALID(indexes[0]->vector->distance, (Tercet__Pb__VectorDistance)-1);
    EXPECT_INVALID(indexes[0]->vector->hash_position, 1);
    EXPECT_INVALID(indexes[0]->vector->attribute, us->keys[0]->name);
    EXPECT_INVALID(indexes[0]->vector->attribute, proto_bytes(TC_SLICE_LIT("\xff")));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void) {
    const struct CMUnitTest tests[] = {
        TEST(invalid_requests_are_explained),
        TEST(statuses_follow_the_members),
        TEST(overrides_stay_in_their_region),
        TEST(a_recreated_index_is_built_again),
        TEST(a_restored_replica_gets_new_captures),
        TEST(unusable_settings_are_not_applied),
        TEST(vector_definitions_are_validated),
        TEST(settings_can_change_while_the_stream_is_being_enabled),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
