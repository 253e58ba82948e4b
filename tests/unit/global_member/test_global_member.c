/* How a region adopts the other members' responses, and when the sequencer may proceed. */
#include "replicator/global/member/view.h"
#include "schema/settings.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define NEW(type)     proto_arena_new(&arena, &tercet__pb__##type##__descriptor)
#define COPY(message) proto_arena_copy(&arena, &(message)->base)

static struct tc_arena arena;
static struct global_view us, eu, ap; /* members 1, 2 and 3 */

static struct global_view join(const Tercet__Pb__GlobalConfig *config, uint32_t number) {
    Tercet__Pb__GlobalState *g = NEW(global_state);
    g->config = COPY(config);
    g->incarnation = g->self = number;
    return (struct global_view){.state = g};
}

static int set_up(void **state) {
    (void)state;
    Tercet__Pb__KeyAttribute *key = NEW(key_attribute);
    key->name = proto_bytes(TC_SLICE_LIT("p"));
    key->type = proto_arena_text(&arena, TC_SLICE_LIT("S"));
    Tercet__Pb__TableDescriptor table = TERCET__PB__TABLE_DESCRIPTOR__INIT;
    table.n_keys = 1;
    table.keys = &key;
    table.billing = TERCET__PB__BILLING_MODE__BILLING_ON_DEMAND;
    Tercet__Pb__GlobalConfig *c = NEW(global_config);
    c->id = c->number = c->epoch = c->next_member = 1;
    c->settings = proto_bytes(schema_settings_of(&table, &arena));
    global_config_invite(c, "us", &arena)->incarnation = 1;
    global_config_invite(c, "eu", &arena)->incarnation = 2;
    global_config_invite(c, "ap", &arena)->incarnation = 3;
    us = join(c, 1);
    eu = join(c, 2);
    ap = join(c, 3);
    return 0;
}

static int tear_down(void **state) {
    (void)state;
    tc_arena_deinit(&arena);
    return 0;
}

/* Start a new view that has only the status of `other`. */
static void read_status(struct global_view *v, const struct global_view *other) {
    Tercet__Pb__RegionReply *reply = NEW(region_reply);
    reply->member = NEW(member_status);
    reply->member->state = COPY(other->state);
    reply->member->progress = NEW(global_progress);
    v->count = 0;
    global_view_add(v, global_config_member(v->state->config, other->state->self), reply, NULL,
                    &arena);
}

static Tercet__Pb__GlobalConfig *issue(struct global_view *v) {
    v->state->config = global_view_next_config(v, /* new_epoch= */ false, v->state->self, &arena);
    return v->state->config;
}

static void successor_waits_for_its_removal_to_spread(void **state) {
    (void)state;
    global_state_remove(eu.state, 1, &arena);
    read_status(&eu, &ap);
    assert_false(global_view_is_agreed(&eu));

    issue(&us);
    read_status(&ap, &us);
    read_status(&ap, &eu);
    read_status(&eu, &ap);
    assert_true(global_view_is_agreed(&eu));
    const Tercet__Pb__GlobalConfig *next = issue(&eu);
    assert_int_equal(next->number, 3);
    assert_int_equal(next->epoch, 2);
    assert_int_equal(next->n_members, 2);
}

static void removed_member_is_ignored(void **state) {
    (void)state;
    global_state_remove(us.state, 3, &arena);
    global_state_remove(eu.state, 1, &arena);
    issue(&us);
    read_status(&eu, &us);
    assert_int_equal(eu.state->config->number, 1);
    assert_non_null(schema_member(eu.state, 3));
}

static void invitations_of_rival_sequencers_differ(void **state) {
    (void)state;
    global_state_remove(eu.state, 1, &arena);
    assert_int_equal(global_config_invite(issue(&us), "sa", &arena)->number, 4);
    assert_int_equal(global_config_invite(issue(&eu), "sa", &arena)->number, 4);
    struct global_view sa = join(us.state->config, 4);
    read_status(&sa, &us);
    assert_false(global_state_is_alone(sa.state));
    assert_true(global_state_is_rival(sa.state, eu.state->config));
    read_status(&sa, &eu);
    assert_true(global_state_is_alone(sa.state));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void) {
    const struct CMUnitTest tests[] = {
        TEST(successor_waits_for_its_removal_to_spread),
        TEST(removed_member_is_ignored),
        TEST(invitations_of_rival_sequencers_differ),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
