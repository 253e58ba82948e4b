#include "http/sigv4/key_list.h"

#define BLANKS        " \t"
#define LINE_ENDS     "\r\n"
#define COMMENT_MARKS "#;"

static bool is_one_of(uint8_t c, const char *set) {
    return c != 0 && strchr(set, c) != NULL;
}

static struct tc_slice take_until(struct tc_slice *rest, const char *set) {
    struct tc_slice taken = tc_slice(rest->data, 0);
    while (taken.len < rest->len && !is_one_of(rest->data[taken.len], set))
        taken.len++;
    *rest = tc_slice_from(*rest, taken.len);
    return taken;
}

static void skip_to_entry(struct tc_slice *rest) {
    const struct tc_slice byte_order_mark = TC_SLICE_LIT("\xef\xbb\xbf");
    while (rest->len > 0) {
        if (tc_slice_has_prefix(*rest, byte_order_mark))
            *rest = tc_slice_from(*rest, byte_order_mark.len);
        else if (is_one_of(rest->data[0], BLANKS LINE_ENDS ","))
            *rest = tc_slice_from(*rest, 1);
        else if (is_one_of(rest->data[0], COMMENT_MARKS))
            (void)take_until(rest, LINE_ENDS);
        else
            break;
    }
}

static bool resembles_comment(struct tc_slice text) {
    for (size_t i = 1; i < text.len; i++)
        if (is_one_of(text.data[i - 1], BLANKS) && is_one_of(text.data[i], COMMENT_MARKS))
            return true;
    return false;
}

tc_err sigv4_key_list_next(struct tc_slice *rest, struct sigv4_credentials *ret_key) {
    skip_to_entry(rest);
    if (rest->len == 0)
        return TC_ENOTFOUND;
    struct tc_slice entry = take_until(rest, LINE_ENDS ",");
    while (entry.len > 0 && is_one_of(entry.data[entry.len - 1], BLANKS))
        entry.len--;
    ret_key->key_id = tc_slice_cut(&entry, ':');
    ret_key->secret = entry;
    if (resembles_comment(ret_key->key_id) ||
        (resembles_comment(entry) && tc_slice_has_prefix(*rest, TC_SLICE_LIT(","))))
        return TC_EINVAL;
    return ret_key->key_id.len > 0 && entry.len > 0 ? TC_OK : TC_EINVAL;
}
