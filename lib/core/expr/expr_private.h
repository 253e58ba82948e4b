/* Internals of core/expr: tokens, the parser, the program format and error messages.
 *
 * Program format, after the version and kind bytes:
 *    condition   node
 *    update      trie whose leaves are actions
 *    projection  trie whose leaves are OP_KEEP
 *
 *    node   OP_AND, OP_OR  varint count, nodes        OP_NOT  node
 *           OP_EQ .. OP_GE operand operand            OP_BETWEEN operand x 3
 *           OP_IN          operand, varint count, operands
 *           OP_EXISTS, OP_NOT_EXISTS path             OP_TYPE operand, u8 enum item_type
 *           OP_BEGINS_WITH, OP_CONTAINS operand operand
 *    operand (also the right-hand side of SET)
 *           OP_PATH path   OP_VALUE lenbytes value    OP_SIZE operand
 *           OP_PLUS, OP_MINUS, OP_LIST_APPEND operand operand
 *           OP_IF_NOT_EXISTS path operand
 *           node, as a boolean; only in the conditions of PartiQL
 *    path   u8 count, elements: varint len << 1, name bytes  or  varint index << 1 | 1
 *    trie   OP_MAP  varint count, children: lenbytes name, lenbytes trie; sorted by name
 *           OP_LIST varint count, children: varint index, lenbytes trie; sorted by index
 *           OP_SET operand   OP_REMOVE   OP_ADD, OP_DELETE lenbytes value   OP_KEEP
 *           The root is OP_MAP. Each child has a length prefix so that it can be skipped.
 */
#ifndef TC_CORE_EXPR_PRIVATE_H
#define TC_CORE_EXPR_PRIVATE_H

#include "base/assert.h"
#include "base/reader.h"
#include "core/expr/expr_sort.h"
#include "core/expr/expr_tree.h"

enum {
    EXPR_HEADER_BYTES = 2,
    /* Limit on a program's names and literals. A 4 KiB expression adds far less than 64 KiB of
     * opcodes to them. */
    EXPR_INLINED_BYTES_MAX = EXPR_PROGRAM_BYTES_MAX - 64 * 1024,
};

/* ---- tokens ---------------------------------------------------------------------------------- */

enum expr_tok_kind {
    TOK_EOF,
    TOK_BAD, /* one character that starts no token */
    TOK_IDENT,
    TOK_NAME,  /* #n */
    TOK_VALUE, /* :v */
    TOK_NUMBER,
    TOK_EQ,
    TOK_NE,
    TOK_LT,
    TOK_LE,
    TOK_GT,
    TOK_GE,
    TOK_LPAREN,
    TOK_RPAREN,
    TOK_LBRACKET,
    TOK_RBRACKET,
    TOK_COMMA,
    TOK_DOT,
    TOK_PLUS,
    TOK_MINUS,
    TOK_AND,
    TOK_OR,
    TOK_NOT,
    TOK_BETWEEN,
    TOK_IN,
    TOK_SET,
    TOK_REMOVE,
    TOK_ADD,
    TOK_DELETE,
};

struct expr_tok {
    enum expr_tok_kind kind;
    struct tc_slice text;
};

/* ---- parser ---------------------------------------------------------------------------------- */

struct expr_parser {
    enum expr_kind kind;
    const char *parameter; /* its name in messages; NULL: that of the kind */
    bool is_tree;          /* the caller built the tree, so there are no placeholders and no text */
    const uint8_t *at;     /* the first byte after tok */
    const uint8_t *end;
    struct expr_tok prev;
    struct expr_tok tok;
    struct expr_ctx *ctx;
    struct tc_buf *diag;
    uint32_t depth;
    uint32_t operators_count; /* operators and functions; checked against the limit later */
    uint64_t inlined_bytes;   /* total size of substitutions so far, counting each use */
    /* Deferred errors, reported only if there is no syntax error. Each field records the first
     * occurrence. */
    bool redundant_parens;
    struct tc_slice unknown_function;
    struct tc_slice misused_function;
    struct tc_slice reserved;
    struct tc_slice bad_index;
    enum expr_op sections_seen[4];
    enum expr_op repeated_section;
    struct expr_node **sorted; /* actions in trie order; set by expr__check_paths */
};

/* expr_lex.c */
void expr__lex_start(struct expr_parser *p, struct tc_slice text);
void expr__advance(struct expr_parser *p);
/* Return the kind of the token after the current one. */
enum expr_tok_kind expr__peek(const struct expr_parser *p);
/* Consume a token of this kind, or fail with a syntax error. */
TC_MUST_USE tc_err expr__expect(struct expr_parser *p, enum expr_tok_kind kind);
tc_err expr__syntax_error(struct expr_parser *p);

/* expr_reserved.c */
bool expr__is_reserved(struct tc_slice word);

/* expr_text.c: the expr__fail functions append "Invalid <kind>Expression: <text>" to diag and
 * return TC_EINVAL. */
const char *expr__parameter_name(const struct expr_parser *p);
tc_err expr__fail(const struct expr_parser *p, const char *text);
tc_err expr__fail_about(const struct expr_parser *p, const char *text, struct tc_slice about);
tc_err expr__fail_type(const struct expr_parser *p, const char *role, struct tc_slice op,
                       const char *type_name);
tc_err expr__fail_count(const struct expr_parser *p, struct tc_slice op, uint32_t count);
tc_err expr__fail_paths(const struct expr_parser *p, const char *how, const struct expr_node *one,
                        const struct expr_node *two);
/* Append a path in the form "[a, [1], b]". */
void expr__append_path(struct tc_buf *out, const struct expr_node *path);
/* Append a value in the form "AttributeValue: {S:a}". */
void expr__append_value(struct tc_buf *out, struct tc_slice encoded);
/* Return an operator's spelling, such as "=", "AND" or "begins_with". */
struct tc_slice expr__op_text(enum expr_op op);

/* expr_parse.c, expr_parse_update.c */
TC_MUST_USE tc_err expr__parse_condition(struct expr_parser *p, struct expr_node **ret_root);
/* Parse the paths of a projection, or the actions of an update, into children of an OP_NONE node.
 */
TC_MUST_USE tc_err expr__parse_projection(struct expr_parser *p, struct expr_node **ret_list);
TC_MUST_USE tc_err expr__parse_update(struct expr_parser *p, struct expr_node **ret_list);
TC_MUST_USE tc_err expr__enter(struct expr_parser *p);
TC_MUST_USE tc_err expr__new_node(struct expr_parser *p, enum expr_op op,
                                  struct expr_node **ret_node);
/* Parse a function's operand, including any parentheses around it. */
TC_MUST_USE tc_err expr__parse_operand(struct expr_parser *p, struct expr_node **ret_node);

/* expr_parse_simple.c */
TC_MUST_USE tc_err expr__parse_path(struct expr_parser *p, struct expr_node **ret_path);
/* Parse any further path elements of the form .name or [number]. */
TC_MUST_USE tc_err expr__parse_path_rest(struct expr_parser *p, struct expr_node *path);
/* Return the function that `name` denotes in this kind of expression, or OP_UNKNOWN. */
enum expr_op expr__function_op(enum expr_kind kind, struct tc_slice name);
/* If the operand is a call of list_append, record that error in p->misused_function. list_append is
 * allowed only as an entire right-hand side, not as an operand of a function or a sum. */
void expr__note_nested(struct expr_parser *p, const struct expr_node *operand);
/* Parse a parenthesized list of operands into children of a function call or IN. */
TC_MUST_USE tc_err expr__parse_arguments(struct expr_parser *p, struct expr_node *call);
/* Parse a path, a :value or a function call. */
TC_MUST_USE tc_err expr__parse_simple(struct expr_parser *p, struct expr_node **ret_node);

/* expr_bind.c */
TC_MUST_USE tc_err expr__resolve(struct expr_parser *p, struct expr_node *node);
TC_MUST_USE tc_err expr__resolve_names(struct expr_parser *p, struct expr_node *node);
TC_MUST_USE tc_err expr__resolve_values(struct expr_parser *p, struct expr_node *node);

/* expr_validate.c, expr_validate_update.c: check a parsed tree's semantics and resolve its
 * placeholders. */
TC_MUST_USE tc_err expr__validate_condition(struct expr_parser *p, struct expr_node *root);
TC_MUST_USE tc_err expr__validate_projection(struct expr_parser *p, struct expr_node *list);
TC_MUST_USE tc_err expr__validate_update(struct expr_parser *p, struct expr_node *list);
TC_MUST_USE tc_err expr__check_faults(struct expr_parser *p);
/* Return the type of a resolved literal or a function's result, or 0 if it is only known at run
 * time. */
enum item_type expr__static_type(const struct expr_node *node);

/* Return the type with this name ("S" gives ITEM_S), or 0 if there is none. */
enum item_type expr__type_named(struct tc_slice name);

/* expr_paths.c */
bool expr__elem_eq(const struct expr_elem *a, const struct expr_elem *b);
/* Check that no two paths overlap or use the same attribute as both a map and a list. Stores the
 * actions in trie order in p->sorted. */
TC_MUST_USE tc_err expr__check_paths(struct expr_parser *p, struct expr_node *list);

/* expr_emit.c */
void expr__emit_header(struct tc_buf *out, enum expr_kind kind);
void expr__emit_condition(struct tc_buf *out, const struct expr_node *root);
void expr__emit_actions(struct tc_buf *out, struct expr_node *const *sorted, size_t count);
/* Prefix the bytes from offset `start` to the end with their length as a varint. */
void expr__close_lenbytes(struct tc_buf *out, size_t start);
/* Encode v as a varint and return its length. */
size_t expr__varint(uint8_t ret_bytes[10], uint64_t v);
void expr__insert(struct tc_buf *out, size_t start, const void *bytes, size_t len);

/* expr_walk.c: reading programs */
struct expr_child {
    struct tc_slice name; /* OP_MAP */
    uint64_t index;       /* OP_LIST */
    struct tc_slice trie;
};
struct expr_children {
    struct tc_reader r;
    uint64_t left;
    enum expr_op of;
};
enum expr_op expr__read_op(struct tc_reader *r);
/* Return an iterator over the children of an OP_MAP or OP_LIST trie. */
struct expr_children expr__children(struct tc_slice trie);
bool expr__next_child(struct expr_children *c, struct expr_child *ret_child);
enum expr_op expr__trie_op(struct tc_slice trie);
struct tc_slice expr__body(struct tc_slice program);
enum expr_kind expr__kind(struct tc_slice program);
bool expr__is_set(enum item_type type);
/* Return v's nesting depth as item.h defines it: 1 for a scalar, a set or an empty container.
 * Descends at most `max` levels. */
uint32_t expr__nesting(struct item_value v, uint32_t max);

/* expr_lookup.c: finding paths in an item */
/* The indexes of one item's large maps and lists. Each is built when a path first enters it. */
struct expr_indexes {
    struct tc_arena memory;
    struct expr_index *first;
};
/* Read a path and look it up in `item`. If `live` is false, only skip over the path. If `indexes`
 * is NULL, each call may pass over the whole item. */
bool expr__read_path(struct tc_reader *r, struct tc_slice item, struct expr_indexes *indexes,
                     bool live, struct item_value *ret_value);

/* expr_compile.c: check the expression's size and read its first token. */
TC_MUST_USE tc_err expr__start(struct expr_parser *p, struct tc_slice text);

/* expr_set.c: set operations that merge two sorted sets and append the encoded result.
 * expr__set_difference appends nothing and returns false if the result is empty. */
void expr__set_union(struct tc_buf *out, struct item_value a, struct item_value b);
bool expr__set_difference(struct tc_buf *out, struct item_value a, struct item_value b);
/* Turn the bytes from offset `start` to the end into a container with this type and element count.
 */
void expr__wrap_container(struct tc_buf *out, size_t start, enum item_type type, uint64_t count);

#define EXPR_TEXT_TOO_LARGE "Item size to update has exceeded the maximum allowed size"

/* expr_eval.c: right-hand sides of SET */
struct expr_eval {
    struct tc_slice old_item; /* the item that paths refer to; the key if there was no item */
    struct expr_indexes indexes;
    struct tc_arena *scratch;
    struct tc_buf *diag;
    size_t out_start; /* where the new item begins in the out buffer */
};
TC_MUST_USE tc_err expr__eval_operand(struct expr_eval *e, struct tc_reader *r, bool live,
                                      struct item_value *ret_value);
TC_MUST_USE tc_err expr__add_numbers(struct expr_eval *e, struct item_value a, struct item_value b,
                                     bool minus, struct item_value *ret_value);
tc_err expr__eval_fail(struct expr_eval *e, const char *text);
/* Returns TC_ETYPE. */
tc_err expr__eval_fail_type(struct expr_eval *e);

/* Return true if `part` occurs in `text`. The time is linear in their lengths. */
bool expr__has_substring(struct tc_slice text, struct tc_slice part);

#endif
