/* Substring search in linear time and constant space, by the two-way algorithm of Crochemore and
 * Perrin. A store cannot pause within one item, and both strings can have hundreds of kilobytes. */
#include "core/expr/expr_private.h"

struct suffix {
    size_t start;
    size_t period;
};

/* Find the suffix that sorts last, in byte order or in the opposite order. */
static struct suffix last_suffix(struct tc_slice s, bool reversed) {
    struct suffix best = {.start = 0, .period = 1};
    for (size_t rival = 1, same = 0; rival + same < s.len;) {
        uint8_t a = s.data[best.start + same], b = s.data[rival + same];
        if (a == b && same + 1 < best.period) {
            same++;
            continue;
        }
        if (a == b) {
            rival += best.period;
        } else if ((a > b) != reversed) {
            rival += same + 1;
            best.period = rival - best.start;
        } else {
            best = (struct suffix){.start = rival++, .period = 1};
        }
        same = 0;
    }
    return best;
}

/* `part` is cut in two, such that a mismatch in the right half rules out every position that the
 * comparison has passed, and a mismatch in the left half rules out a whole period. */
static bool search_two_way(struct tc_slice text, struct tc_slice part) {
    const struct suffix a = last_suffix(part, false), b = last_suffix(part, true);
    const struct suffix right = a.start > b.start ? a : b;
    const size_t cut = right.start, longer = cut > part.len - cut ? cut : part.len - cut;
    const bool periodic = memcmp(part.data, part.data + right.period, cut) == 0;
    size_t known = 0; /* this many leading bytes match at `at` */
    for (size_t at = 0; at + part.len <= text.len;) {
        size_t i = cut > known ? cut : known;
        while (i < part.len && part.data[i] == text.data[at + i])
            i++;
        if (i < part.len) {
            const uint8_t *next =
                memchr(text.data + at + i + 1, part.data[cut], text.len - at - i - 1);
            if (next == NULL)
                return false;
            at = (size_t)(next - text.data) - cut;
            known = 0;
        } else if (memcmp(part.data, text.data + at, cut) == 0) {
            return true;
        } else {
            at += periodic ? right.period : longer + 1;
            known = periodic ? part.len - right.period : 0;
        }
    }
    return false;
}

bool expr__has_substring(struct tc_slice text, struct tc_slice part) {
    return part.len == 0 || (part.len <= text.len && search_two_way(text, part));
}
