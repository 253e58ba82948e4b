#include "restore/recovery/restore_time.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

enum {
    LAST_MS = 999, /* of a second */
    YEAR_MIN = 1970,
    YEAR_MAX = 9999,
};

/* ".25", ".250Z", "Z" or nothing. */
static bool parse_rest(const char *text, uint64_t *ret_ms) {
    uint64_t ms = 0, unit = 100;
    *ret_ms = LAST_MS;
    if (*text == '.') {
        if (strspn(text + 1, "0123456789") == 0)
            return false;
        for (text++; *text >= '0' && *text <= '9'; text++, unit /= 10)
            ms += (uint64_t)(*text - '0') * unit;
        *ret_ms = ms;
    }
    return *text == 0 || strcmp(text, "Z") == 0 || strcmp(text, " UTC") == 0;
}

static bool parse_date(const char *text, uint64_t *ret_ms) {
    struct tm tm = {0};
    char between = 0;
    int used = 0;
    uint64_t ms = 0;
    if (sscanf(text, "%4d-%2d-%2d%c%2d:%2d:%2d%n", &tm.tm_year, &tm.tm_mon, &tm.tm_mday, &between,
               &tm.tm_hour, &tm.tm_min, &tm.tm_sec, &used) != 7 ||
        (between != 'T' && between != ' ') || !parse_rest(text + used, &ms))
        return false;
    if (tm.tm_year < YEAR_MIN || tm.tm_year > YEAR_MAX)
        return false;
    struct tm meant = tm;
    meant.tm_year -= 1900;
    meant.tm_mon -= 1;
    struct tm found = meant;
    time_t seconds = timegm(&found); /* moves a 31st of June to July */
    if (seconds < 0 || found.tm_mon != meant.tm_mon || found.tm_mday != meant.tm_mday ||
        found.tm_hour != meant.tm_hour || found.tm_min != meant.tm_min ||
        found.tm_sec != meant.tm_sec)
        return false;
    *ret_ms = (uint64_t)seconds * 1000 + ms;
    return true;
}

bool restore_time_parse(const char *text, uint64_t *ret_ms) {
    char *end = NULL;
    if (strchr(text, '-') || strchr(text, ':'))
        return parse_date(text, ret_ms);
    uint64_t seconds = strtoull(text, &end, 10), ms = 0;
    if (end == text || seconds == 0 || seconds > UINT64_MAX / 1000000 || !parse_rest(end, &ms))
        return false;
    *ret_ms = seconds * 1000 + ms;
    return true;
}

const char *restore_time_text(uint64_t ms, char text[RESTORE_TIME_BYTES]) {
    time_t seconds = (time_t)(ms / 1000);
    struct tm tm;
    if (ms == 0 || gmtime_r(&seconds, &tm) == NULL)
        return "unknown";
    size_t len = strftime(text, RESTORE_TIME_BYTES, "%Y-%m-%d %H:%M:%S", &tm);
    (void)snprintf(text + len, RESTORE_TIME_BYTES - len, ".%03u UTC", (unsigned)(ms % 1000));
    return text;
}
