/* On SIGHUP the options are parsed again from all their sources. Those that can change at run time
 * are applied, and the other changes are reported. */
#include "daemon/config/reload.h"
#include "base/array.h"
#include "daemon/config/options_private.h"

static size_t field_bytes(enum daemon_option_type type) {
    switch (type) {
    case DAEMON_OPTION_U64:
    case DAEMON_OPTION_DURATION:
        return sizeof(uint64_t);
    case DAEMON_OPTION_BOOL:
        return sizeof(bool);
    case DAEMON_OPTION_STRING:
        return sizeof(const char *);
    case DAEMON_OPTION_ADDRS:
        return sizeof(struct daemon_addrs);
    case DAEMON_OPTION_ALIAS:
        break;
    }
    return 0;
}

/* Allocate memory with the layout of the table's struct. */
static void *values_new(const struct daemon_option_table *table) {
    size_t bytes = 1;
    for (size_t i = 0; i < table->count; i++) {
        size_t end = table->rows[i].offset + field_bytes(table->rows[i].type);
        bytes = end > bytes ? end : bytes;
    }
    return tc_calloc(1, bytes);
}

static bool same_addrs(const struct daemon_addrs *a, const struct daemon_addrs *b) {
    bool same = a->count == b->count;
    for (size_t i = 0; same && i < a->count; i++)
        same = strcmp(a->items[i], b->items[i]) == 0;
    return same;
}

static bool same_value(const struct daemon_option *row, const void *a, const void *b) {
    const char *x = (const char *)a + row->offset, *y = (const char *)b + row->offset;
    switch (row->type) {
    case DAEMON_OPTION_U64:
    case DAEMON_OPTION_DURATION:
    case DAEMON_OPTION_BOOL:
        return memcmp(x, y, field_bytes(row->type)) == 0;
    case DAEMON_OPTION_STRING:
        return strcmp(*(const char *const *)(const void *)x,
                      *(const char *const *)(const void *)y) == 0;
    case DAEMON_OPTION_ADDRS:
        return same_addrs((const void *)x, (const void *)y);
    case DAEMON_OPTION_ALIAS:
        break;
    }
    return true;
}

static bool is_live(const struct daemon_option *row, const char *const *live) {
    for (; live && *live; live++)
        if (strcmp(*live, row->name) == 0)
            return true;
    return false;
}

static void append_to_list(struct tc_buf *list, const struct daemon_option *row) {
    if (list->len)
        tc_buf_append_u8(list, ',');
    daemon__option_flag(row, list);
}

static void apply_group(struct daemon_options *o, const struct daemon_options *fresh, size_t g,
                        const char *const *live, struct daemon_reload *r) {
    const struct daemon_option_table *table = &o->groups[g].table;
    for (size_t i = 0; i < table->count; i++) {
        const struct daemon_option *row = &table->rows[i];
        char *to = o->groups[g].values;
        const char *from = fresh->groups[g].values;
        if (same_value(row, to, from))
            continue;
        append_to_list(is_live(row, live) ? &r->changed : &r->waiting, row);
        if (is_live(row, live))
            memcpy(to + row->offset, from + row->offset, field_bytes(row->type));
    }
}

/* Keep the old strings as well as the new ones, because other code may still point to them. */
static void keep_owned(struct daemon_options *o, struct daemon_options *fresh) {
    TC_RESIZE(o->owned, o->owned_count + fresh->owned_count + 1);
    for (size_t i = 0; i < fresh->owned_count; i++)
        o->owned[o->owned_count++] = fresh->owned[i];
    fresh->owned_count = 0;
}

tc_err daemon_options_reload(struct daemon_options *o, int argc, char **argv, char **env,
                             const char *const *verbs, const char *const *live,
                             struct daemon_reload *ret_reload) {
    struct daemon_options fresh = {.daemon = o->daemon};
    for (size_t g = 0; g < o->group_count; g++)
        daemon_options_add(&fresh, o->groups[g].table, values_new(&o->groups[g].table));
    tc_err err = daemon_options_parse(&fresh, argc, argv, env, verbs);
    if (err == TC_OK) {
        for (size_t g = 0; g < o->group_count; g++)
            apply_group(o, &fresh, g, live, ret_reload);
        if (ret_reload->changed.len)
            keep_owned(o, &fresh);
        tc_buf_clear(&o->warnings);
        tc_buf_append_slice(&o->warnings, tc_buf_slice(&fresh.warnings));
    } else {
        tc_buf_append_slice(&ret_reload->problem, tc_buf_slice(&fresh.problem));
    }
    for (size_t g = 0; g < fresh.group_count; g++)
        free(fresh.groups[g].values);
    daemon_options_deinit(&fresh);
    return err;
}

void daemon_reload_deinit(struct daemon_reload *r) {
    tc_buf_deinit(&r->changed);
    tc_buf_deinit(&r->waiting);
    tc_buf_deinit(&r->problem);
}
