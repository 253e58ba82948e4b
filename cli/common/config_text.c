#include "config_text.h"

#include "base/alloc.h"

/* ---- reading */

void config_text_parse(const char *text, struct config_text *ret_config) {
    size_t len = strlen(text), line_count = 0;
    for (size_t at = 0; at < len; at += daemon_config_line_bytes(text + at))
        line_count++;
    struct config_text c = {.entries = tc_calloc(line_count + 1, sizeof c.entries[0]),
                            .storage = tc_malloc(2 * (len + 1))};
    const char *written = memcpy(c.storage, text, len + 1), *section = "";
    char *parsed = memcpy(c.storage + len + 1, text, len + 1);
    for (size_t at = 0; at < len; at += c.entries[c.count++].text.len) {
        struct config_entry *e = &c.entries[c.count];
        e->text = tc_slice(written + at, daemon_config_line_bytes(written + at));
        e->line = daemon_config_line_parse(parsed + (at ? at : daemon_config_bom_bytes(text)));
        if (e->line.kind == DAEMON_CONFIG_SECTION)
            section = e->line.name;
        e->section = section;
    }
    *ret_config = c;
}

void config_text_deinit(struct config_text *c) {
    free(c->entries);
    free(c->storage);
    *c = (struct config_text){0};
}

/* The daemons accept rpc_listen for rpc-listen. */
static bool is_same_name(const char *a, const char *b) {
    for (; *a && *b; a++, b++)
        if ((*a == '_' ? '-' : *a) != (*b == '_' ? '-' : *b))
            return false;
    return *a == *b;
}

static const struct config_entry *find_option(const struct config_text *c, const char *section,
                                              const char *name) {
    for (size_t i = c->count; i-- > 0;) {
        const struct config_entry *e = &c->entries[i];
        if (e->line.kind == DAEMON_CONFIG_OPTION && strcmp(e->section, section) == 0 &&
            is_same_name(e->line.name, name))
            return e;
    }
    return NULL;
}

/* The last line of the section that is neither blank nor a comment. */
static const struct config_entry *find_section_end(const struct config_text *c,
                                                   const char *section) {
    for (size_t i = c->count; i-- > 0;)
        if (c->entries[i].line.kind != DAEMON_CONFIG_BLANK &&
            strcmp(c->entries[i].section, section) == 0)
            return &c->entries[i];
    return NULL;
}

const char *config_text_value(const struct config_text *c, const char *section, const char *name) {
    const struct config_entry *e = find_option(c, section, name);
    return e ? e->line.value : NULL;
}

const char *config_text_next_daemon(const struct config_text *c, size_t *position) {
    while (*position < c->count) {
        const struct config_entry *e = &c->entries[(*position)++];
        if (e->section[0] && e == find_option(c, e->section, "node"))
            return e->section;
    }
    return NULL;
}

/* ---- merging */

struct merge {
    struct config_text base, next, current;
    bool has_base;
    struct tc_buf *merged, *conflicts;
};

static bool is_address_list(const char *name) {
    static const char *const lists[] = {"memds",   "peers",    "gac",      "storage",
                                        "routers", "scrubber", "archiver", "streams"};
    for (size_t i = 0; i < sizeof lists / sizeof lists[0]; i++)
        if (strcmp(name, lists[i]) == 0)
            return true;
    return false;
}

/* NULL stands for an option that is not set. */
static bool is_same_value(const struct config_entry *a, const struct config_entry *b) {
    return a && b ? strcmp(a->line.value, b->line.value) == 0 : a == b;
}

static void append_line(struct merge *m, struct tc_slice text) {
    uint8_t last = m->merged->len ? m->merged->data[m->merged->len - 1] : '\n';
    if (last != '\n' && last != '\r')
        tc_buf_append_u8(m->merged, '\n');
    tc_buf_append_slice(m->merged, text);
}

static void note_conflict(struct merge *m, const struct config_entry *option,
                          const struct config_entry *current, const struct config_entry *next) {
    tc_buf_printf(
        m->conflicts, "%s%s%s%s was edited and stays %s%s%s, although it would now be %s%s%s\n",
        option->section[0] ? "[" : "", option->section, option->section[0] ? "] " : "",
        option->line.name, current ? "'" : "", current ? current->line.value : "unset",
        current ? "'" : "", next ? "'" : "", next ? next->line.value : "unset", next ? "'" : "");
}

static bool only_adds_credentials(const struct config_entry *current,
                                  const struct config_entry *next) {
    size_t len = current ? strlen(current->line.value) : 0;
    return current && next && strncmp(current->line.value, next->line.value, len) == 0 &&
           tc_slice_has_prefix(tc_slice_str(next->line.value + len), TC_SLICE_LIT("&credentials="));
}

/* The line that the result has for this option; NULL: none. */
static const struct config_entry *choose_line(struct merge *m, const struct config_entry *option) {
    const char *section = option->section, *name = option->line.name;
    const struct config_entry *current = find_option(&m->current, section, name);
    const struct config_entry *next = find_option(&m->next, section, name);
    const struct config_entry *base = find_option(&m->base, section, name);
    if (is_same_value(current, next) || is_same_value(base, next))
        return current;
    if (m->has_base ? is_same_value(current, base) : only_adds_credentials(current, next))
        return next;
    if (!m->has_base && is_address_list(name)) {
        if (current)
            tc_buf_printf(m->conflicts, "%s is replaced; it was '%s'\n", name, current->line.value);
        return next;
    }
    note_conflict(m, option, current, next);
    return current;
}

static void add_missing_options(struct merge *m, const char *section) {
    for (size_t i = 0; i < m->next.count; i++) {
        const struct config_entry *e = &m->next.entries[i];
        if (e == find_option(&m->next, section, e->line.name) &&
            find_option(&m->current, section, e->line.name) == NULL && choose_line(m, e) != NULL)
            append_line(m, e->text);
    }
}

/* A section that the operator has deleted stays deleted. */
static void add_missing_sections(struct merge *m) {
    for (size_t i = 0; i < m->next.count; i++) {
        const struct config_entry *e = &m->next.entries[i];
        if (e->section[0] == '\0' || e->line.kind == DAEMON_CONFIG_BLANK ||
            find_section_end(&m->current, e->section) || find_section_end(&m->base, e->section))
            continue;
        if (e->line.kind == DAEMON_CONFIG_SECTION)
            append_line(m, TC_SLICE_LIT("\n"));
        append_line(m, e->text);
    }
}

static struct tc_slice updated_comment(const struct merge *m, struct tc_slice text) {
    const struct tc_slice start = TC_SLICE_LIT(CONFIG_SERVICES_COMMENT);
    for (size_t i = 0; tc_slice_has_prefix(text, start) && i < m->next.count; i++)
        if (tc_slice_has_prefix(m->next.entries[i].text, start))
            return m->next.entries[i].text;
    return text;
}

/* A section that is no longer generated keeps its header only for the operator's own settings. */
static bool is_section_removed(const struct merge *m, const char *section) {
    if (find_section_end(&m->next, section) || !find_section_end(&m->base, section))
        return false;
    for (size_t i = 0; i < m->current.count; i++) {
        const struct config_entry *e = &m->current.entries[i];
        if (e->line.kind == DAEMON_CONFIG_OPTION && strcmp(e->section, section) == 0 &&
            (e != find_option(&m->current, section, e->line.name) ||
             !is_same_value(e, find_option(&m->base, section, e->line.name))))
            return false;
    }
    return true;
}

static void merge_line(struct merge *m, const struct config_entry *e) {
    if (e->line.kind == DAEMON_CONFIG_SECTION && is_section_removed(m, e->section))
        return;
    const struct config_entry *chosen =
        e == find_option(&m->current, e->section, e->line.name) ? choose_line(m, e) : e;
    if (chosen)
        append_line(m, updated_comment(m, chosen->text));
    if (e == find_section_end(&m->current, e->section))
        add_missing_options(m, e->section);
}

void config_text_merge(const char *base, const char *next, const char *current,
                       struct tc_buf *ret_merged, struct tc_buf *ret_conflicts) {
    struct merge m = {.has_base = base != NULL, .merged = ret_merged, .conflicts = ret_conflicts};
    base = base ? base : "";
    config_text_parse(base + daemon_config_bom_bytes(base), &m.base);
    config_text_parse(next + daemon_config_bom_bytes(next), &m.next);
    config_text_parse(current + daemon_config_bom_bytes(current), &m.current);
    if (find_section_end(&m.current, "") == NULL)
        add_missing_options(&m, "");
    for (size_t i = 0; i < m.current.count; i++)
        merge_line(&m, &m.current.entries[i]);
    add_missing_sections(&m);
    config_text_deinit(&m.base);
    config_text_deinit(&m.next);
    config_text_deinit(&m.current);
}
