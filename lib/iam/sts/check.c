/* Validates the parameters of STS actions. Messages never repeat a value, which may be secret. */
#include "iam/sts/sts_private.h"

#define WORD_CHARACTERS "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_"
#define VIOLATION                                                                                  \
    "1 validation error detected: Value at '%s' failed to satisfy constraint: Member must "

enum {
    ANY_ROLE = STS__ROLE | STS__WEB_ROLE,
};

struct parameter {
    const char *name;
    const char *member; /* if set, `name` is a list and this is a field of its members */
    size_t count_max;   /* of a list */
    unsigned actions;
    bool is_required;
    size_t chars_min, chars_max;
    const char *symbols; /* allowed besides letters, digits and "_"; NULL allows everything */
};

static const struct parameter parameters[] = {
    {"RoleArn", NULL, 0, ANY_ROLE, true, 20, 2048, NULL},
    {"RoleSessionName", NULL, 0, ANY_ROLE, true, 2, 64, "+=,.@-"},
    {"WebIdentityToken", NULL, 0, STS__WEB_ROLE, true, 4, 20000, NULL},
    {"ExternalId", NULL, 0, STS__ROLE, false, 2, 1224, "+=,.@:/-"},
    {"Policy", NULL, 0, ANY_ROLE, false, 1, 2048, NULL},
    {"DurationSeconds", NULL, 0, ANY_ROLE | STS__SESSION_TOKEN, false, 1, 10, NULL},
    {"PolicyArns", "arn", STS_POLICY_ARNS_MAX, ANY_ROLE, true, 20, 2048, NULL},
    {"Tags", "Key", STS_CONTEXT_KEYS_MAX, STS__ROLE, true, 1, 128, NULL},
    {"Tags", "Value", STS_CONTEXT_KEYS_MAX, STS__ROLE, true, 0, 256, NULL},
};

enum sts__action sts__action_of(const struct form *form) {
    const char *name = form_get(form, "Action");
    if (strcmp(name, STS_GET_CALLER_IDENTITY) == 0)
        return STS__CALLER_IDENTITY;
    if (strcmp(name, "GetSessionToken") == 0)
        return STS__SESSION_TOKEN;
    if (strcmp(name, "AssumeRole") == 0)
        return STS__ROLE;
    return strcmp(name, STS_WEB_IDENTITY) == 0 ? STS__WEB_ROLE : STS__UNKNOWN;
}

static bool check_value(const struct parameter *p, const char *value, struct iam_reply *reply) {
    if (value == NULL)
        return !p->is_required ||
               iam_reply_fail(reply, IAM_VALIDATION, VIOLATION "not be null", p->name);
    size_t chars = 0;
    for (const char *c = value; *c; c++) {
        chars += ((uint8_t)*c & 0xC0) != 0x80;
        if (p->symbols && !strchr(WORD_CHARACTERS, *c) && !strchr(p->symbols, *c))
            return iam_reply_fail(reply, IAM_VALIDATION,
                                  VIOLATION "satisfy regular expression pattern: [\\w%s]*", p->name,
                                  p->symbols);
    }
    if (chars < p->chars_min)
        return iam_reply_fail(reply, IAM_VALIDATION,
                              VIOLATION "have length greater than or equal to %zu", p->name,
                              p->chars_min);
    if (chars > p->chars_max)
        return iam_reply_fail(reply, IAM_VALIDATION,
                              VIOLATION "have length less than or equal to %zu", p->name,
                              p->chars_max);
    return true;
}

static void mark_used(const struct form *form, const char *value, bool *used) {
    for (size_t i = 0; i < form->count; i++)
        used[i] |= form->fields[i].value == value;
}

static bool check_parameter(const struct form *form, const struct parameter *p, bool *used,
                            struct iam_reply *reply) {
    const size_t count = p->member ? form_count(form, p->name) : 1;
    if (p->member && count > p->count_max)
        return iam_reply_fail(reply, IAM_VALIDATION,
                              VIOLATION "have length less than or equal to %zu", p->name,
                              p->count_max);
    for (size_t i = 0; i < count; i++) {
        const char *value =
            p->member ? form_member(form, p->name, i, p->member) : form_get(form, p->name);
        if (!check_value(p, value, reply))
            return false;
        mark_used(form, value, used);
    }
    return true;
}

static bool check_duration(const struct form *form, enum sts__action action,
                           struct iam_reply *reply) {
    const uint32_t max_s =
        action == STS__SESSION_TOKEN ? STS__USER_SESSION_S_MAX : STS__ROLE_SESSION_S_MAX;
    const char *value = form_get(form, "DurationSeconds");
    uint32_t seconds;
    return value == NULL || form_number(value, STS__SESSION_S_MIN, max_s, &seconds) ||
           iam_reply_fail(reply, IAM_VALIDATION, VIOLATION "have a value between %d and %u",
                          "DurationSeconds", STS__SESSION_S_MIN, max_s);
}

static bool check_tag_keys(const struct form *form, struct iam_reply *reply) {
    for (size_t i = form_count(form, "Tags"); i-- > 0;) {
        const struct tc_slice key = tc_slice_str(form_member(form, "Tags", i, "Key"));
        for (size_t k = 0; k < i; k++)
            if (tc_ascii_eq(key, tc_slice_str(form_member(form, "Tags", k, "Key"))))
                return iam_reply_fail(
                    reply, IAM_VALIDATION,
                    "Duplicate tag keys found. Please note that Tag keys are case insensitive.");
    }
    return true;
}

bool sts_check(const struct form *form, struct iam_reply *reply) {
    const enum sts__action action = sts__action_of(form);
    bool used[FORM_FIELD_COUNT_MAX] = {0};
    if (action == STS__UNKNOWN)
        return iam_reply_fail(reply, IAM_INVALID_ACTION,
                              "Could not find operation %.128s for version " IAM_STS_API_VERSION,
                              form_get(form, "Action"));
    mark_used(form, form_get(form, "Action"), used);
    mark_used(form, form_get(form, "Version"), used);
    for (size_t i = 0; i < sizeof parameters / sizeof *parameters; i++)
        if ((parameters[i].actions & action) && !check_parameter(form, &parameters[i], used, reply))
            return false;
    for (size_t i = 0; i < form->count; i++) {
        const struct form_field *f = &form->fields[i];
        const bool is_empty_list = f->value[0] == '\0' && !strchr(f->name, '.');
        if (!used[i] && !is_empty_list)
            return iam_reply_fail(reply, IAM_UNSUPPORTED,
                                  "Tercet does not support the parameter %s of %s", f->name,
                                  form_get(form, "Action"));
    }
    return check_duration(form, action, reply) && check_tag_keys(form, reply);
}
