#include "jobs/schedule/schedule.h"

#include "base/assert.h"
#include "engine/system/system.h"
#include "schema/backup.h"

#include <inttypes.h>
#include <stdio.h>

static const struct {
    char letter;
    uint64_t ms;
} units[] = {{'d', 86400000}, {'h', 3600000}, {'m', 60000}, {'s', 1000}};

enum {
    UNITS = sizeof units / sizeof *units,
};

/* ---- syntax */

static struct tc_slice trim_blanks(struct tc_slice s) {
    while (s.len > 0 && s.data[0] <= ' ')
        s = tc_slice_from(s, 1);
    while (s.len > 0 && s.data[s.len - 1] <= ' ')
        s.len--;
    return s;
}

static struct tc_slice next_word(struct tc_slice *rest) {
    *rest = trim_blanks(*rest);
    return tc_slice_cut(rest, ' ');
}

/* Return 0 if the word is not a number within the limit. */
static uint32_t parse_number(struct tc_slice word) {
    uint32_t number = 0;
    for (size_t i = 0; i < word.len; i++) {
        if (word.data[i] < '0' || word.data[i] > '9')
            return 0;
        number = number * 10 + (uint32_t)(word.data[i] - '0');
        if (number > BACKUP_SCHEDULE_NUMBER_MAX)
            return 0;
    }
    return number;
}

static uint64_t parse_period_ms(struct tc_slice word) {
    for (size_t i = 0; word.len > 0 && i < UNITS; i++)
        if (word.data[word.len - 1] == (uint8_t)units[i].letter)
            return parse_number(tc_slice(word.data, word.len - 1)) * units[i].ms;
    return 0;
}

static bool is_table_selector(struct tc_slice s) {
    for (size_t i = 0; i < s.len; i++) {
        const uint8_t c = s.data[i];
        const bool is_alphanumeric =
            (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
        if (!is_alphanumeric && c != '_' && c != '.' && c != '-' && (c != '*' || i + 1 < s.len))
            return false;
    }
    return s.len > 0;
}

/* Return what was expected, or NULL if the text is valid. */
static const char *parse_schedule(struct tc_slice rest, struct backup_schedule *ret) {
    const bool has_every = tc_slice_eq(next_word(&rest), TC_SLICE_LIT("every"));
    ret->period_ms = parse_period_ms(next_word(&rest));
    if (!has_every || ret->period_ms == 0)
        return "'every' and a period such as 30m, 6h or 1d";
    const bool has_keep = tc_slice_eq(next_word(&rest), TC_SLICE_LIT("keep"));
    ret->keep = parse_number(next_word(&rest));
    if (!has_keep || ret->keep == 0)
        return "'keep' and a number of backups from 1 to 9999";
    const struct tc_slice kind = next_word(&rest), selector = trim_blanks(rest);
    ret->selector = selector;
    ret->by_tag = tc_slice_eq(kind, TC_SLICE_LIT("tag"));
    const bool is_valid =
        ret->by_tag ? selector.len > 1 && memchr(selector.data + 1, '=', selector.len - 1) != NULL
                    : tc_slice_eq(kind, TC_SLICE_LIT("table")) && is_table_selector(selector);
    return is_valid ? NULL : "'table NAME', 'table PREFIX*' or 'tag KEY=VALUE' at the end";
}

bool backup_schedules_parse(struct tc_slice text, struct backup_schedules *ret,
                            struct tc_buf *ret_problem) {
    ret->count = 0;
    while (text.len > 0) {
        const struct tc_slice one = trim_blanks(tc_slice_cut(&text, ';'));
        if (one.len == 0)
            continue;
        const char *expected = ret->count == BACKUP_SCHEDULES_MAX
                                   ? "at most 64 schedules"
                                   : parse_schedule(one, &ret->at[ret->count++]);
        if (expected) {
            tc_buf_printf(ret_problem, "--backup-schedules: '%.*s': expected %s",
                          TC_SLICE_ARGS(one), expected);
            return false;
        }
    }
    return true;
}

void backup_schedule_name(const struct backup_schedule *s,
                          char ret_name[BACKUP_SCHEDULE_NAME_BYTES]) {
    size_t i = 0;
    while (i + 1 < UNITS && s->period_ms % units[i].ms != 0)
        i++;
    (void)snprintf(ret_name, BACKUP_SCHEDULE_NAME_BYTES, SCHEMA_SCHEDULED_PREFIX "%" PRIu64 "%c",
                   s->period_ms / units[i].ms, units[i].letter);
}

/* ---- selection */

/* Both the key and the value may contain an equals sign. */
static bool is_tag(struct tc_slice selector, const Tercet__Pb__Tag *tag) {
    const struct tc_slice key = tc_slice_str(tag->key);
    return selector.len > key.len && tc_slice_has_prefix(selector, key) &&
           selector.data[key.len] == '=' &&
           tc_slice_eq(tc_slice_from(selector, key.len + 1), tc_slice_str(tag->value));
}

bool backup_schedule_selects(const struct backup_schedule *s,
                             const Tercet__Pb__TableDescriptor *d) {
    const struct tc_slice name = tc_slice_str(d->name), selector = s->selector;
    if (tc_slice_has_prefix(name, TC_SLICE_LIT(SYSTEM_TABLE_PREFIX)))
        return false;
    if (!s->by_tag)
        return selector.data[selector.len - 1] == '*'
                   ? tc_slice_has_prefix(name, tc_slice(selector.data, selector.len - 1))
                   : tc_slice_eq(name, selector);
    for (size_t i = 0; i < d->n_tags; i++)
        if (is_tag(selector, d->tags[i]))
            return true;
    return false;
}

bool backup_schedule_governs(const struct backup_schedules *all, size_t i,
                             const Tercet__Pb__TableDescriptor *d) {
    const struct backup_schedule *own = &all->at[i];
    if (!backup_schedule_selects(own, d))
        return false;
    for (const struct backup_schedule *s = all->at; s < all->at + all->count; s++) {
        const bool has_priority = s->keep > own->keep || (s->keep == own->keep && s < own);
        if (has_priority && s->period_ms == own->period_ms && backup_schedule_selects(s, d))
            return false;
    }
    return true;
}

/* ---- decisions */

/* A series without a usable backup has been due since its first attempt. */
static uint64_t next_due_ms(const struct backup_schedule *s, const struct scheduled_backup *series,
                            size_t count) {
    for (size_t i = count; i-- > 0;)
        if (series[i].state != SCHEDULED_UNUSABLE)
            return (series[i].created_ms / s->period_ms + 1) * s->period_ms;
    return series[0].created_ms;
}

struct backup_decision backup_schedule_decide(const struct backup_schedule *s,
                                              const struct scheduled_backup *series, size_t count,
                                              uint64_t now_ms) {
    TC_ASSERT(s->period_ms > 0 && s->keep > 0);
    const uint64_t period = now_ms / s->period_ms;
    while (count > 0 && series[count - 1].created_ms / s->period_ms > period)
        count--;
    if (count == 0)
        return (struct backup_decision){.creates = true};
    size_t first_kept = count;
    for (uint32_t proven = 0; first_kept > 0 && proven < s->keep;)
        proven += series[--first_kept].state == SCHEDULED_PROVEN;
    const uint64_t due_ms = next_due_ms(s, series, count);
    const bool creates = series[count - 1].created_ms / s->period_ms < period;
    return (struct backup_decision){.creates = creates,
                                    .delete_count = first_kept,
                                    .overdue_ms = now_ms > due_ms ? now_ms - due_ms : 0};
}
