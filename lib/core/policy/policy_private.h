/* The compiled form of a policy, and the functions that the files of this module share. */
#ifndef TC_CORE_POLICY_PRIVATE_H
#define TC_CORE_POLICY_PRIVATE_H

#include "base/ascii.h"
#include "core/json/json_node.h"
#include "core/policy/policy.h"

/* How the text of a pattern is interpreted. */
enum {
    POLICY__WILDCARDS = 1, /* "*" and "?" */
    POLICY__VARIABLES = 2, /* "${key}" */
    POLICY__IGNORE_CASE = 4,
    POLICY__ARN = 8, /* a wildcard does not match the five colons that separate the fields */
};

struct policy_pattern {
    struct policy_piece *pieces;
    size_t count;
    unsigned flags;
};

/* Action or Resource. */
struct policy_patterns {
    struct policy_pattern *items;
    size_t count;
    bool negated;
};

struct policy_principals {
    struct policy_principal *items; /* in the order of the document */
    size_t count;                   /* 0 in an identity policy */
    bool negated;
};

struct policy_conditions {
    struct policy_condition *items;
    size_t count;
};

struct policy_statement {
    bool deny;
    struct policy_patterns actions;
    struct policy_patterns resources;
    struct policy_principals principals;
    struct policy_conditions conditions;
    struct policy_statement_info info;
};

struct policy {
    struct tc_slice document;
    struct policy_statement *statements;
    size_t count;
};

struct policy_compiler {
    enum policy_kind kind;
    struct tc_arena *arena;
    struct policy_diag *diag;
    bool has_variables; /* the version is 2012-10-17 */
};

enum {
    POLICY__BYTES_PER_STEP = 16,
    POLICY__LOOKUP_STEPS = 16, /* to look up a key, or to parse a value */
};

/* From this point on, matching gives up and its results mean nothing. */
static inline bool policy__is_exhausted(const struct policy_request *request) {
    return *request->steps > POLICY_STEPS_MAX;
}

/* Count steps and examined bytes. Return false if the work must stop. */
static inline bool policy__spend(const struct policy_request *request, size_t steps, size_t bytes) {
    *request->steps += steps + bytes / POLICY__BYTES_PER_STEP;
    return !policy__is_exhausted(request);
}

static inline bool policy__is_digit(uint8_t c) {
    return c >= '0' && c <= '9';
}

static inline bool policy__is_alphanumeric(uint8_t c) {
    return policy__is_digit(c) || (tc_ascii_lower(c) >= 'a' && tc_ascii_lower(c) <= 'z');
}

/* policy_text.c */
/* Copy text into the policy's arena, as it is or in lower case. */
TC_MUST_USE tc_err policy__copy(struct policy_compiler *c, struct tc_slice text,
                                struct tc_slice *ret_copy);
TC_MUST_USE tc_err policy__copy_lower(struct policy_compiler *c, struct tc_slice text,
                                      struct tc_slice *ret_copy);
/* Append valid UTF-8 from a document, shortened and without control characters. */
void policy__append_excerpt(struct tc_buf *out, struct tc_slice text);
/* Set the message, in which an excerpt of `text` replaces "%", and return TC_EINVAL. */
TC_MUST_USE tc_err policy__reject(struct policy_diag *diag, const char *message,
                                  struct tc_slice text);
/* Require a string or a list of at least one string. */
TC_MUST_USE tc_err policy__check_strings(struct policy_compiler *c, const struct json_node *list);

/* policy_pattern.c */
TC_MUST_USE tc_err policy__compile_pattern(struct policy_compiler *c, struct tc_slice text,
                                           unsigned flags, struct policy_pattern *ret_pattern);
bool policy__pattern_lacks_value(const struct policy_pattern *pattern,
                                 const struct policy_request *request);
/* A pattern matches nothing if one of its variables has no value. */
bool policy__pattern_matches(const struct policy_pattern *pattern, struct tc_slice value,
                             const struct policy_request *request);
/* Return true if the pattern matches every value, or some value, that begins with `prefix`. */
bool policy__pattern_matches_every(const struct policy_pattern *pattern, struct tc_slice prefix,
                                   const struct policy_request *request);
bool policy__pattern_matches_some(const struct policy_pattern *pattern, struct tc_slice prefix,
                                  const struct policy_request *request);

/* policy_principal.c: how closely a statement names the caller, in ascending order. */
enum policy_reach {
    POLICY__NOT_NAMED,
    POLICY__ACCOUNT,
    POLICY__ROLE,
    POLICY__CALLER,
};
TC_MUST_USE tc_err policy__compile_principals(struct policy_compiler *c,
                                              const struct json_node *element,
                                              struct policy_principals *principals);
enum policy_reach policy__reach(const struct policy_statement *statement,
                                const struct policy_caller *caller, bool has_boundary);

/* policy_evaluate.c */
bool policy__covers_action(const struct policy_statement *s, const struct policy_request *request);
bool policy__covers_resource(const struct policy_statement *s,
                             const struct policy_request *request);

/* policy_condition.c */
TC_MUST_USE tc_err policy__compile_conditions(struct policy_compiler *c,
                                              const struct json_node *element,
                                              struct policy_conditions *conditions);
/* If a condition fails, name it in `explanation`. */
bool policy__conditions_hold(const struct policy_statement *statement,
                             const struct policy_request *request,
                             struct policy_explanation *explanation);

#endif
