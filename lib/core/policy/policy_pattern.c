/* Text with wildcards and policy variables. A pattern is compiled to a list of pieces, so the value
 * of a variable is never scanned for wildcards. */
#include "base/assert.h"
#include "base/bytes.h"
#include "base/minmax.h"
#include "core/policy/policy_private.h"

enum {
    ARN_SEPARATORS = 5, /* arn:partition:service:region:account:resource */
    VARIABLES_MAX = 32, /* in one pattern */
};

enum piece_type {
    PIECE_LITERAL,
    PIECE_VARIABLE,
    PIECE_ONE, /* ? */
    PIECE_ANY, /* * */
};

struct policy_piece {
    enum piece_type type;
    uint8_t variable_index;
    bool has_default;
    struct tc_slice text; /* a literal, or the default of a variable */
    struct tc_slice key;
};

/* ---- compiling */

static struct tc_slice trim(struct tc_slice text) {
    while (text.len > 0 && text.data[0] == ' ')
        text = tc_slice_from(text, 1);
    while (text.len > 0 && text.data[text.len - 1] == ' ')
        text.len--;
    return text;
}

/* Read what follows "${": KEY}, KEY, 'DEFAULT'}, or one of the escapes *}, ?} and $}. */
static bool take_variable(struct tc_slice *rest, struct policy_piece *piece) {
    if (!tc_slice_has_byte(*rest, '}'))
        return false;
    struct tc_slice inner = tc_slice_cut(rest, '}');
    if (inner.len == 1 && tc_slice_has_byte(TC_SLICE_LIT("*?$"), inner.data[0])) {
        piece->text = inner;
        return true;
    }
    piece->type = PIECE_VARIABLE;
    piece->has_default = tc_slice_has_byte(inner, ',');
    piece->key = trim(tc_slice_cut(&inner, ','));
    if (piece->has_default) {
        inner = trim(inner);
        if (inner.len < 2 || inner.data[0] != '\'' || inner.data[inner.len - 1] != '\'')
            return false;
        piece->text = tc_slice(inner.data + 1, inner.len - 2);
    }
    return piece->key.len > 0 && !tc_slice_has_byte(piece->key, '{');
}

static bool begins_with_literal(struct tc_slice text, unsigned flags) {
    if ((flags & POLICY__WILDCARDS) && (text.data[0] == '*' || text.data[0] == '?'))
        return false;
    return !(flags & POLICY__VARIABLES) || !tc_slice_skip(&text, "${");
}

static bool take_piece(struct tc_slice *rest, unsigned flags, struct policy_piece *piece) {
    TC_ASSERT(rest->data != NULL);
    size_t len = 0;
    while (len < rest->len && begins_with_literal(tc_slice_from(*rest, len), flags))
        len++;
    *piece = (struct policy_piece){.type = PIECE_LITERAL, .text = tc_slice(rest->data, len)};
    if (len > 0)
        *rest = tc_slice_from(*rest, len);
    else if (tc_slice_skip(rest, "?"))
        piece->type = PIECE_ONE;
    else if (tc_slice_skip(rest, "*"))
        piece->type = PIECE_ANY;
    else
        return tc_slice_skip(rest, "${") && take_variable(rest, piece);
    return true;
}

struct outline {
    size_t pieces;
    size_t variables;
    size_t colons;
    bool has_early_slash; /* before the last field of an ARN */
};

static tc_err measure(struct policy_compiler *c, struct tc_slice text, unsigned flags,
                      struct outline *o) {
    for (struct tc_slice rest = text; rest.len > 0; o->pieces++) {
        struct policy_piece piece;
        if (!take_piece(&rest, flags, &piece))
            return policy__reject(c->diag, "Syntax errors in policy. Invalid variable in: %", text);
        o->variables += piece.type == PIECE_VARIABLE;
        for (size_t i = 0; piece.type == PIECE_LITERAL && i < piece.text.len; i++) {
            o->colons += piece.text.data[i] == ':';
            o->has_early_slash |= piece.text.data[i] == '/' && o->colons < ARN_SEPARATORS;
        }
    }
    if (o->variables > VARIABLES_MAX)
        return policy__reject(c->diag, "Too many policy variables in: %", text);
    /* Such an ARN matches nothing, which would silently disable a Deny. */
    if ((flags & POLICY__ARN) && o->has_early_slash && text.data[0] != '$')
        return policy__reject(c->diag,
                              "The ARN % lacks a field. The format is "
                              "arn:partition:service:region:account:resource.",
                              text);
    return TC_OK;
}

tc_err policy__compile_pattern(struct policy_compiler *c, struct tc_slice text, unsigned flags,
                               struct policy_pattern *ret_pattern) {
    if (!c->has_variables)
        flags &= ~(unsigned)POLICY__VARIABLES;
    if (tc_slice_eq(text, TC_SLICE_LIT("*")))
        flags &= ~(unsigned)POLICY__ARN;
    struct outline o = {0};
    TC_TRY(measure(c, text, flags, &o));
    /* IAM completes a short ARN with ":*" for each missing field. */
    const bool is_short = (flags & POLICY__ARN) && o.colons < ARN_SEPARATORS &&
                          tc_slice_has_prefix(text, TC_SLICE_LIT("arn:"));
    const size_t count = o.pieces + (is_short ? 2 * (ARN_SEPARATORS - o.colons) : 0);
    struct policy_piece *pieces = tc_arena_calloc(c->arena, count, sizeof *pieces);
    if (pieces == NULL)
        return TC_ENOMEM;
    TC_TRY(policy__copy(c, text, &text));
    uint8_t variables = 0;
    for (size_t i = 0; i < count; i++) {
        if (text.len == 0)
            text = TC_SLICE_LIT(":*");
        const bool is_valid = take_piece(&text, flags, &pieces[i]);
        TC_ASSERT(is_valid);
        if (pieces[i].type == PIECE_VARIABLE) {
            pieces[i].variable_index = variables++;
            TC_TRY(policy__copy_lower(c, pieces[i].key, &pieces[i].key));
        }
    }
    *ret_pattern = (struct policy_pattern){.pieces = pieces, .count = count, .flags = flags};
    return TC_OK;
}

/* ---- matching */

struct matcher {
    const struct policy_request *request;
    const struct policy_pattern *pattern;
    const struct tc_slice *variables;
    struct tc_slice value;
    size_t last_field; /* no wildcard matches a colon before this offset */
    bool is_open;      /* the value may continue in any way */
};

/* A key with several values cannot be used as a variable. */
static bool look_up_variables(const struct policy_pattern *pattern,
                              const struct policy_request *request,
                              struct tc_slice ret_variables[VARIABLES_MAX]) {
    for (size_t i = 0; i < pattern->count; i++) {
        const struct policy_piece *piece = &pattern->pieces[i];
        if (piece->type != PIECE_VARIABLE)
            continue;
        if (!policy__spend(request, POLICY__LOOKUP_STEPS, piece->key.len))
            return false;
        const struct policy_values values = request->context(request->user, piece->key);
        if (values.count != 1 && !piece->has_default)
            return false;
        ret_variables[piece->variable_index] = values.count == 1 ? values.items[0] : piece->text;
    }
    return true;
}

bool policy__pattern_lacks_value(const struct policy_pattern *pattern,
                                 const struct policy_request *request) {
    struct tc_slice variables[VARIABLES_MAX];
    return !look_up_variables(pattern, request, variables);
}

static size_t find_last_field(struct tc_slice arn) {
    struct tc_slice rest = arn;
    for (int i = 0; i < ARN_SEPARATORS; i++)
        (void)tc_slice_cut(&rest, ':');
    return arn.len - rest.len;
}

/* Advance *at over one character that a wildcard may match. */
static bool skip_character(const struct matcher *m, size_t *at) {
    if (*at == m->value.len || (*at < m->last_field && m->value.data[*at] == ':'))
        return false;
    do
        ++*at;
    while (*at < m->value.len && (m->value.data[*at] & 0xc0) == 0x80);
    return true;
}

static bool text_eq(const struct policy_pattern *pattern, struct tc_slice a, struct tc_slice b) {
    return pattern->flags & POLICY__IGNORE_CASE ? tc_ascii_eq(a, b) : tc_slice_eq(a, b);
}

/* Advance *at over a piece other than "*". */
static bool skip_piece(const struct matcher *m, const struct policy_piece *piece, size_t *at) {
    if (piece->type == PIECE_ONE)
        return skip_character(m, at);
    struct tc_slice text =
        piece->type == PIECE_VARIABLE ? m->variables[piece->variable_index] : piece->text;
    const struct tc_slice rest = tc_slice_from(m->value, *at);
    if (rest.data == NULL)
        return m->is_open || text.len == 0;
    if (m->is_open && text.len > rest.len)
        text.len = rest.len;
    if (rest.len < text.len || !policy__spend(m->request, 0, text.len) ||
        !text_eq(m->pattern, text, tc_slice(rest.data, text.len)))
        return false;
    *at += text.len;
    return true;
}

/* Return the first offset from `at` on where the piece after a "*" could match. The search stops at
 * every colon, which the "*" may be unable to pass. */
static size_t next_candidate(const struct matcher *m, const struct policy_piece *piece, size_t at) {
    if (piece == m->pattern->pieces + m->pattern->count || piece->type != PIECE_LITERAL ||
        (m->pattern->flags & POLICY__IGNORE_CASE))
        return at;
    const uint8_t first = piece->text.data[0];
    while (at < m->value.len && m->value.data[at] != first && m->value.data[at] != ':')
        at++;
    return at;
}

/* After a mismatch, only the latest "*" is extended. Extending an earlier one could only move the
 * latest one to the right, so there is no need for the backtracking that takes exponential time. */
static bool match(const struct matcher *m) {
    const struct policy_piece *piece = m->pattern->pieces, *end = piece + m->pattern->count;
    const struct policy_piece *after_star = NULL;
    size_t at = 0, star_end = 0;
    while ((piece < end && !m->is_open) || at < m->value.len) {
        if (!policy__spend(m->request, 1, 0))
            return false;
        if (piece < end && piece->type == PIECE_ANY) {
            after_star = ++piece;
            star_end = at = next_candidate(m, piece, at);
            if (piece == end && at >= m->last_field)
                return true;
        } else if (piece < end && skip_piece(m, piece, &at)) {
            piece++;
        } else if (after_star && skip_character(m, &star_end)) {
            piece = after_star;
            at = star_end = next_candidate(m, piece, star_end);
        } else {
            return false;
        }
    }
    return true;
}

static bool run(const struct policy_pattern *pattern, struct tc_slice value, bool is_open,
                const struct policy_request *request) {
    struct tc_slice variables[VARIABLES_MAX];
    if (!policy__spend(request, pattern->count, value.len))
        return false;
    const struct matcher m = {
        .request = request,
        .pattern = pattern,
        .variables = variables,
        .value = value,
        .is_open = is_open,
        .last_field = pattern->flags & POLICY__ARN ? find_last_field(value) : 0,
    };
    return look_up_variables(pattern, request, variables) && match(&m);
}

bool policy__pattern_matches(const struct policy_pattern *pattern, struct tc_slice value,
                             const struct policy_request *request) {
    if (pattern->count == 0)
        return value.len == 0;
    /* Most patterns are decided by their first or last piece. */
    const struct policy_piece *first = pattern->pieces, *last = first + pattern->count - 1;
    if (!policy__spend(request, 1, max_u64(first->text.len, last->text.len)))
        return false;
    if (first == last && first->type == PIECE_LITERAL)
        return text_eq(pattern, first->text, value);
    if (first == last && first->type == PIECE_ANY)
        return true;
    if (pattern->count == 2 && first->type == PIECE_LITERAL && last->type == PIECE_ANY &&
        !(pattern->flags & POLICY__ARN))
        return value.len >= first->text.len &&
               text_eq(pattern, first->text, tc_slice(value.data, first->text.len));
    if (last->type == PIECE_LITERAL &&
        (value.data == NULL || value.len < last->text.len ||
         !text_eq(pattern, last->text, tc_slice_from(value, value.len - last->text.len))))
        return false;
    return run(pattern, value, /* is_open= */ false, request);
}

bool policy__pattern_matches_every(const struct policy_pattern *pattern, struct tc_slice prefix,
                                   const struct policy_request *request) {
    return pattern->count > 0 && pattern->pieces[pattern->count - 1].type == PIECE_ANY &&
           policy__pattern_matches(pattern, prefix, request);
}

bool policy__pattern_matches_some(const struct policy_pattern *pattern, struct tc_slice prefix,
                                  const struct policy_request *request) {
    return run(pattern, prefix, /* is_open= */ true, request);
}
