/* Reads the cases of generate.mjs, one per line, and prints the verdict of lib/core/policy. */
#include "base/assert.h"
#include "core/json/json_node.h"
#include "core/policy/policy.h"

#include <stdio.h>
#include <stdlib.h>

struct pair {
    struct tc_arena arena;
    const struct json_node *root;
};

static struct policy_values look_up(void *user, struct tc_slice key) {
    struct pair *p = user;
    const struct json_node *list = json_node_get(p->root, "context")->first;
    while (list && !tc_ascii_eq(list->key, key))
        list = list->next;
    if (list == NULL)
        return (struct policy_values){0};
    struct tc_slice *items = tc_arena_calloc(&p->arena, json_node_list_count(list), sizeof *items);
    size_t count = 0;
    JSON_NODE_EACH(item, list) {
        items[count++] = item->text;
    }
    return (struct policy_values){items, count};
}

static struct policy_list compile(struct pair *p, const char *name, enum policy_kind kind) {
    const struct json_node *list = json_node_get(json_node_get(p->root, "policies"), name);
    struct policy_ref *refs = tc_arena_calloc(&p->arena, list->count, sizeof *refs);
    size_t count = 0;
    JSON_NODE_EACH(item, list) {
        struct policy_diag diag;
        if (policy_compile(item->raw, kind, &p->arena, &refs[count++].policy, &diag) != TC_OK) {
            fprintf(stderr, "%s\n%.*s\n", diag.message, TC_SLICE_ARGS(item->raw));
            exit(1);
        }
    }
    return (struct policy_list){refs, count};
}

static enum policy_verdict decide(struct pair *p) {
    const struct policy_caller caller = {
        .type = json_node_get(p->root, "role") ? POLICY_CALLER_SESSION : POLICY_CALLER_USER,
        .account = json_node_string(p->root, "account"),
        .arn = json_node_string(p->root, "caller"),
        .role_arn = json_node_string(p->root, "role"),
    };
    const struct policy_request request = {
        .caller = &caller,
        .action = json_node_string(p->root, "action"),
        .resource = json_node_string(p->root, "resource"),
        .context = look_up,
        .user = p,
    };
    const struct policy_set set = {
        .identity = compile(p, "identity", POLICY_IDENTITY),
        .boundary = compile(p, "boundary", POLICY_BOUNDARY),
        .session = compile(p, "session", POLICY_SESSION),
        .resource = compile(p, "resource", POLICY_RESOURCE),
        .trust = compile(p, "trust", POLICY_TRUST),
    };
    const struct policy_set narrowed =
        policy_narrow(&set, request.action, request.resource, &p->arena);
    const enum policy_verdict verdict = policy_evaluate(&set, &request).verdict;
    TC_ASSERT(policy_evaluate(&narrowed, &request).verdict == verdict);
    return verdict;
}

int main(void) {
    static const char *const names[] = {
        [POLICY_IMPLICIT_DENY] = "ImplicitlyDenied",
        [POLICY_EXPLICIT_DENY] = "ExplicitlyDenied",
        [POLICY_ALLOW] = "Allowed",
    };
    char *line = NULL;
    size_t capacity = 0;
    while (getline(&line, &capacity, stdin) > 0) {
        struct pair p = {0};
        TC_ASSERT(json_node_parse(tc_slice_str(line), &p.arena, &p.root, NULL) == TC_OK);
        puts(names[decide(&p)]);
        tc_arena_deinit(&p.arena);
    }
    free(line);
    return 0;
}
