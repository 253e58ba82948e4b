#include "explanation.h"

#include "base/map.h"
#include "cli/common/printable.h"

#define PRINT(...)      printable_fprintf(stdout, __VA_ARGS__)
#define TEXT(node, key) TC_SLICE_ARGS(member(node, key)->text)

/* An absent member has no text and no children. */
static const struct json_node *member(const struct json_node *node, const char *key) {
    static const struct json_node absent;
    const struct json_node *found = json_node_get(node, key);
    return found ? found : &absent;
}

static void print_statement(const struct json_node *s) {
    PRINT("  %.*s in %.*s %.*s, statement %.*s", TEXT(s, "Effect"), TEXT(s, "PolicyType"),
          TEXT(s, "Policy"), TEXT(s, "Number"));
    if (member(s, "Sid")->text.len > 0)
        PRINT(" (%.*s)", TEXT(s, "Sid"));
    putchar('\n');
    if (json_node_is(member(s, "Result"), "decides"))
        PRINT("    decides: %.*s\n", TEXT(s, "Text"));
    else
        PRINT("    %.*s\n", TEXT(s, "Result"));
}

static void print_key(const struct json_node *key) {
    const struct json_node *values = member(key, "Values");
    const char *if_none = member(key, "AnyValue")->raw.len > 0 ? "may have any value" : "is absent";
    PRINT("  %.*s %s", TEXT(key, "Key"), values->first ? "= " : if_none);
    for (const struct json_node *v = values->first; v; v = v->next)
        PRINT("%.*s%s", TC_SLICE_ARGS(v->raw), v->next ? ", " : "");
    putchar('\n');
}

static void print_check(const struct json_node *check) {
    const struct json_node *decision = member(check, "Decision");
    const struct json_node *statements = member(check, "Statements");
    putchar('\n');
    PRINT("%.*s on %.*s\n", TEXT(check, "Action"), TEXT(check, "Resource"));
    if (json_node_is(decision, "allowed"))
        puts(statements->first ? "  Allowed."
                               : "  Allowed, because the root user needs no policy.");
    else if (json_node_is(decision, "explicitDeny"))
        puts("  Denied explicitly.");
    else if (json_node_get(check, "Reason"))
        PRINT("  Denied, because %.*s.\n", TEXT(check, "Reason"));
    else
        PRINT("  Denied, because no %.*s allows it.\n", TEXT(check, "PolicyType"));
    for (const struct json_node *s = statements->first; s; s = s->next)
        print_statement(s);
    for (const struct json_node *key = member(check, "Context")->first; key; key = key->next)
        print_key(key);
}

/* The items of a transaction often have the same explanation and the same warnings. */
static bool is_new(struct tc_map *printed, const struct json_node *node) {
    return tc_map_put(printed, node->raw, printed) == NULL;
}

void explanation_print(const struct json_node *root, bool is_allowed) {
    struct tc_map printed = {0};
    PRINT("%s for %.*s\n", is_allowed ? "ALLOWED" : "DENIED", TEXT(root, "Principal"));
    bool shows_denial = false;
    for (const struct json_node *c = member(root, "Checks")->first; c; c = c->next) {
        shows_denial |= !json_node_is(member(c, "Decision"), "allowed");
        if (is_new(&printed, c))
            print_check(c);
        for (const struct json_node *w = member(c, "Warnings")->first; w; w = w->next)
            if (is_new(&printed, w))
                PRINT("  Warning: %.*s: %.*s\n", TEXT(w, "Policy"), TEXT(w, "Message"));
    }
    if (!is_allowed && !shows_denial)
        PRINT("%.*s\n", TEXT(root, "Message"));
    tc_map_deinit(&printed);
}
