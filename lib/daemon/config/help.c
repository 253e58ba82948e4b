#include "daemon/config/options_private.h"

#include <inttypes.h>

static const char *const type_names[] = {"number", "bool", "string", "duration", "addresses"};

static void append_name(const struct daemon_option *row, struct tc_buf *text) {
    for (const char *c = row->name; *c; c++)
        tc_buf_append_u8(text, *c == '_' ? '-' : (uint8_t)*c);
}

void daemon__option_flag(const struct daemon_option *row, struct tc_buf *ret_text) {
    tc_buf_append_str(ret_text, "--");
    append_name(row, ret_text);
}

static void append_range(const struct daemon_option *row, struct tc_buf *text) {
    bool number = row->type == DAEMON_OPTION_U64;
    bool time = row->type == DAEMON_OPTION_DURATION;
    if (number || time)
        tc_buf_printf(text, "; %" PRIu64 " to %" PRIu64 "%s", row->min, row->max,
                      time ? " ms" : "");
}

static void append_description(const struct daemon_option *row, const struct daemon_option *target,
                               struct tc_buf *text) {
    if (row == target) {
        tc_buf_append_str(text, row->help);
        return;
    }
    tc_buf_append_str(text, "deprecated alias of ");
    daemon__option_flag(target, text);
}

static void append_help_row(const struct daemon_option_table *table,
                            const struct daemon_option *row, struct tc_buf *text) {
    const struct daemon_option *target = daemon__option_resolve(table, row);
    size_t start = text->len;
    tc_buf_append_str(text, "  ");
    daemon__option_flag(row, text);
    if (target->type != DAEMON_OPTION_BOOL)
        tc_buf_printf(text, " %s", target->unit[0] ? target->unit : type_names[target->type]);
    size_t used = text->len - start;
    tc_buf_printf(text, "%*s", used < 34 ? (int)(34 - used) : 1, "");
    append_description(row, target, text);
    if (row == target) {
        tc_buf_printf(text, " (default %s", row->value[0] ? row->value : "none");
        append_range(row, text);
        tc_buf_append_str(text, ")");
    }
    tc_buf_append_str(text, "\n");
}

void daemon_options_help(const struct daemon_options *o, struct tc_buf *ret_text) {
    for (size_t g = 0; g < o->group_count; g++) {
        const struct daemon_option_table *t = &o->groups[g].table;
        tc_buf_printf(ret_text, "%s:\n", t->title);
        for (size_t i = 0; i < t->count; i++)
            append_help_row(t, &t->rows[i], ret_text);
        tc_buf_append_str(ret_text, "\n");
    }
}

void daemon_options_list(const struct daemon_options *o, struct tc_buf *ret_text) {
    tc_buf_append_str(ret_text, "name\ttype\tdefault\tmin\tmax\tunit\thelp\n");
    for (size_t g = 0; g < o->group_count; g++)
        for (size_t i = 0; i < o->groups[g].table.count; i++) {
            const struct daemon_option *row = &o->groups[g].table.rows[i];
            const struct daemon_option *target = daemon__option_resolve(&o->groups[g].table, row);
            append_name(row, ret_text);
            tc_buf_printf(ret_text, "\t%s\t%s\t%" PRIu64 "\t%" PRIu64 "\t%s\t",
                          type_names[target->type], target->value, target->min, target->max,
                          target->unit);
            append_description(row, target, ret_text);
            tc_buf_append_str(ret_text, "\n");
        }
}
