/* Dates of the Gregorian calendar. */
#ifndef TC_BASE_DATE_H
#define TC_BASE_DATE_H

#include <stdint.h>

struct tc_date {
    int64_t year;
    int64_t month; /* from 1 */
    int64_t day;   /* from 1 */
};

static inline bool tc_date_valid(struct tc_date d) {
    static const int8_t days[12] = {31, 28, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31};
    bool leap = (d.year % 4 == 0 && d.year % 100 != 0) || d.year % 400 == 0;
    return d.year >= 1 && d.month >= 1 && d.month <= 12 && d.day >= 1 &&
           d.day <= days[d.month - 1] + (d.month == 2 && leap);
}

/* Return the days from 1970-01-01 to a valid date. */
static inline int64_t tc_date_days(struct tc_date d) {
    /* Years are counted from March, so that the leap day is the last of its year. */
    int64_t year = d.year - (d.month <= 2);
    int64_t era = year / 400;
    int64_t year_of_era = year - era * 400;
    int64_t day_of_year = (153 * (d.month > 2 ? d.month - 3 : d.month + 9) + 2) / 5 + d.day - 1;
    int64_t day_of_era = year_of_era * 365 + year_of_era / 4 - year_of_era / 100 + day_of_year;
    return era * 146097 + day_of_era - 719468;
}

#endif
