/* Builds the tree from libyaml's events. An alias shares the tree of its anchor, and the weight of
 * that tree counts each time, so that a walk over the result is bounded too. */
#include "template/doc.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/map.h"

#include <yaml.h>

#define CORE_TAG_PREFIX "tag:yaml.org,2002:"
#define NO_BREAK_SPACE  "\xc2\xa0"

struct parser {
    struct tc_arena *arena;
    const char *file;
    struct tc_slice text;
    yaml_parser_t yaml;
    yaml_event_t event; /* the current one */
    struct tc_map anchors;
    size_t values;
    unsigned depth;
};

static struct doc_place event_place(const struct parser *p) {
    return (struct doc_place){p->file, p->event.start_mark.line + 1};
}

/* Return a common mistake that the line has, or NULL. */
static const char *find_mistake(struct tc_slice line) {
    while (line.len > 0 && line.data[0] == ' ')
        line = tc_slice_from(line, 1);
    if (tc_slice_has_prefix(line, TC_SLICE_LIT("\t")))
        return "the line is indented with a tab; use spaces";
    if (tc_slice_has_prefix(line, TC_SLICE_LIT("```")))
        return "the line is a Markdown code fence; remove it";
    if (tc_slice_has_prefix(line, TC_SLICE_LIT("//")))
        return "neither YAML nor JSON has comments that begin with //; remove the line";
    if (tc_slice_has_prefix(line, TC_SLICE_LIT(NO_BREAK_SPACE)) ||
        tc_slice_contains(line, TC_SLICE_LIT(":" NO_BREAK_SPACE)))
        return "the line has a no-break space (U+00A0); replace it with a space";
    return NULL;
}

static const struct doc *syntax_error(struct parser *p) {
    const yaml_parser_t *y = &p->yaml;
    struct doc_place at = {p->file, y->problem_mark.line + 1};
    if (y->error == YAML_READER_ERROR) { /* it has an offset instead of a line */
        at.line = 1;
        for (size_t i = 0; i < y->problem_offset && i < p->text.len; i++)
            at.line += p->text.data[i] == '\n';
    }
    struct tc_slice rest = p->text;
    for (size_t n = 1; n <= at.line; n++) { /* libyaml notices some mistakes a line later */
        const struct tc_slice line = tc_slice_cut(&rest, '\n');
        const char *mistake = n + 1 >= at.line ? find_mistake(line) : NULL;
        if (mistake)
            return doc_error(p->arena, (struct doc_place){p->file, n}, "invalid YAML: %s", mistake);
    }
    const char *problem = y->problem ? y->problem : "out of memory";
    if (y->context == NULL)
        return doc_error(p->arena, at, "invalid YAML: %s", problem);
    return doc_error(p->arena, at, "invalid YAML: %s, %s that begins on line %zu", problem,
                     y->context, y->context_mark.line + 1);
}

static bool advance(struct parser *p) {
    yaml_event_delete(&p->event);
    return yaml_parser_parse(&p->yaml, &p->event) != 0;
}

static const char *copy_name(struct parser *p, const yaml_char_t *name) {
    return name ? doc_string(p->arena, tc_slice_str((const char *)name)) : NULL;
}

static bool is_spelling(const char *text, const char *lower, const char *title, const char *upper) {
    return strcmp(text, lower) == 0 || strcmp(text, title) == 0 || strcmp(text, upper) == 0;
}

static const struct doc *parse_scalar(struct parser *p) {
    const yaml_event_t *e = &p->event;
    const struct doc *d = doc_copy_text(p->arena, event_place(p),
                                        tc_slice(e->data.scalar.value, e->data.scalar.length));
    if (d->kind == DOC_ERROR || e->data.scalar.style != YAML_PLAIN_SCALAR_STYLE ||
        e->data.scalar.tag)
        return d;
    if (d->text[0] == 0 || strcmp(d->text, "~") == 0 ||
        is_spelling(d->text, "null", "Null", "NULL"))
        return doc_new(p->arena, DOC_NULL, d->at);
    if (is_spelling(d->text, "true", "True", "TRUE"))
        return doc_scalar(p->arena, DOC_TEXT, d->at, "true");
    if (is_spelling(d->text, "false", "False", "FALSE"))
        return doc_scalar(p->arena, DOC_TEXT, d->at, "false");
    return d;
}

/* Add the members of `from` that the map lacks. `keys` holds the keys that it has. */
static bool merge_map(struct parser *p, struct doc *map, struct tc_map *keys,
                      const struct doc *from) {
    p->values += from->count;
    if (from->kind != DOC_MAP || p->values > DOC_VALUES_MAX)
        return false;
    DOC_EACH(m, from) {
        if (tc_map_put(keys, tc_slice_str(m->key), map) == NULL)
            doc_add_member(p->arena, map, *m);
    }
    return true;
}

/* `merges` lists the values of the map's "<<" keys. Each is a map or a list of maps. */
static const struct doc *close_with_merges(struct parser *p, struct doc *map,
                                           const struct doc *merges) {
    struct tc_map keys = {0};
    bool ok = merges->weight <= DOC_VALUES_MAX;
    DOC_EACH(m, map) {
        tc_map_put(&keys, tc_slice_str(m->key), map);
    }
    DOC_EACH(m, merges) {
        if (m->value->kind != DOC_LIST)
            ok = ok && merge_map(p, map, &keys, m->value);
        for (size_t i = 0; ok && m->value->kind == DOC_LIST && i < m->value->count; i++)
            ok = merge_map(p, map, &keys, m->value->members[i].value);
    }
    tc_map_deinit(&keys);
    return ok ? doc_close(p->arena, map)
              : doc_error(p->arena, merges->at, "<< takes maps, with at most %d values in a file",
                          DOC_VALUES_MAX);
}

static const struct doc *parse_value(struct parser *p);

static const struct doc *parse_list(struct parser *p) {
    struct doc *list = doc_new(p->arena, DOC_LIST, event_place(p));
    while (advance(p)) {
        if (p->event.type == YAML_SEQUENCE_END_EVENT)
            return doc_close(p->arena, list);
        const struct doc *item = parse_value(p);
        if (item->kind == DOC_ERROR)
            return item;
        doc_add(p->arena, list, NULL, item);
    }
    return syntax_error(p);
}

static const struct doc *parse_map(struct parser *p) {
    struct doc *map = doc_new(p->arena, DOC_MAP, event_place(p)), *merges = NULL;
    while (advance(p)) {
        if (p->event.type == YAML_MAPPING_END_EVENT)
            return merges ? close_with_merges(p, map, merges) : doc_close(p->arena, map);
        const struct doc_place at = event_place(p);
        const struct doc *key = parse_value(p);
        if (key->kind == DOC_ERROR)
            return key;
        if (key->kind != DOC_TEXT && key->kind != DOC_NULL)
            return doc_error(p->arena, at, "a key must be text; quote a value that begins with {");
        if (!advance(p))
            break;
        const struct doc *value = parse_value(p);
        if (value->kind == DOC_ERROR)
            return value;
        if (strcmp(key->text, "<<") != 0) { /* IAM has a condition operator named Null */
            const char *name = key->kind == DOC_NULL ? "Null" : key->text;
            doc_add_member(p->arena, map, (struct doc_member){name, at, value});
            continue;
        }
        if (merges == NULL)
            merges = doc_new(p->arena, DOC_LIST, at);
        doc_add(p->arena, merges, NULL, value);
    }
    return syntax_error(p);
}

/* Turn "!Sub x" into {"Fn::Sub": x}. */
static const struct doc *apply_tag(struct parser *p, const char *tag, const struct doc *value) {
    if (tag == NULL || value->kind == DOC_ERROR || strcmp(tag, "!") == 0 ||
        strncmp(tag, CORE_TAG_PREFIX, strlen(CORE_TAG_PREFIX)) == 0)
        return value;
    const char *name = tag + (tag[0] == '!');
    const bool is_bare = strcmp(name, "Ref") == 0 || strcmp(name, "Condition") == 0;
    struct doc *call = doc_new(p->arena, DOC_MAP, value->at);
    doc_add(p->arena, call, is_bare ? name : doc_format(p->arena, "Fn::%.100s", name), value);
    return doc_close(p->arena, call);
}

static const struct doc *follow_alias(struct parser *p) {
    const char *name = (const char *)p->event.data.alias.anchor;
    const struct doc_member *anchor = tc_map_get(&p->anchors, tc_slice_str(name));
    return anchor ? anchor->value
                  : doc_error(p->arena, event_place(p),
                              "the alias *%.200s has no complete anchor before it", name);
}

static void define_anchor(struct parser *p, const char *name, const struct doc *value) {
    struct doc *holder = doc_new(p->arena, DOC_MAP, value->at);
    doc_add(p->arena, holder, name, value);
    tc_map_put(&p->anchors, tc_slice_str(name), holder->members);
}

/* Parse the value that begins with the current event, and stop at its last event. */
static const struct doc *parse_value(struct parser *p) {
    const yaml_event_t *e = &p->event;
    const char *anchor, *tag;
    const struct doc *value;
    if (++p->values > DOC_VALUES_MAX)
        return doc_error(p->arena, event_place(p), "the file has more than %d values",
                         DOC_VALUES_MAX);
    if (p->depth > DOC_DEPTH_MAX)
        return doc_error(p->arena, event_place(p), "values are nested more than %d deep",
                         DOC_DEPTH_MAX);
    if (e->type == YAML_ALIAS_EVENT)
        return follow_alias(p);
    p->depth++;
    if (e->type == YAML_SCALAR_EVENT) {
        anchor = copy_name(p, e->data.scalar.anchor);
        tag = copy_name(p, e->data.scalar.tag);
        value = parse_scalar(p);
    } else if (e->type == YAML_SEQUENCE_START_EVENT) {
        anchor = copy_name(p, e->data.sequence_start.anchor);
        tag = copy_name(p, e->data.sequence_start.tag);
        value = parse_list(p);
    } else if (e->type == YAML_MAPPING_START_EVENT) {
        anchor = copy_name(p, e->data.mapping_start.anchor);
        tag = copy_name(p, e->data.mapping_start.tag);
        value = parse_map(p);
    } else {
        return doc_error(p->arena, event_place(p), "invalid YAML: a value is missing");
    }
    p->depth--;
    value = apply_tag(p, tag, value);
    if (anchor)
        define_anchor(p, anchor, value);
    return value;
}

/* Empty documents are ignored, such as the one after a final "---". */
static const struct doc *parse_stream(struct parser *p) {
    const struct doc *root = NULL;
    while (advance(p)) {
        const yaml_event_type_t type = p->event.type;
        if (type == YAML_STREAM_END_EVENT)
            return root ? root
                        : doc_error(p->arena, (struct doc_place){p->file, 0}, "the file is empty");
        if (type == YAML_STREAM_START_EVENT || type == YAML_DOCUMENT_START_EVENT ||
            type == YAML_DOCUMENT_END_EVENT)
            continue;
        const struct doc *value = parse_value(p);
        if (value->kind == DOC_ERROR)
            return value;
        if (value->kind != DOC_NULL && root)
            return doc_error(p->arena, value->at,
                             "a second YAML document begins here; put it into its own file");
        if (value->kind != DOC_NULL)
            root = value;
    }
    return syntax_error(p);
}

const struct doc *doc_parse_yaml(struct tc_arena *a, const char *file, struct tc_slice text) {
    struct parser p = {.arena = a, .file = file, .text = text};
    const int is_ready = yaml_parser_initialize(&p.yaml);
    TC_ASSERT(is_ready);
    yaml_parser_set_input_string(&p.yaml, text.len ? text.data : (const uint8_t *)"", text.len);
    const struct doc *root = parse_stream(&p);
    yaml_event_delete(&p.event);
    yaml_parser_delete(&p.yaml);
    tc_map_deinit(&p.anchors);
    return root;
}
