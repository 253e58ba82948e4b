/* Parses a list of access keys, as given to --credentials or in a --credentials-file.
 *
 * Each key is ID:SECRET. Commas and line ends separate the keys, and blanks around a key are
 * ignored. Where a key could begin, "#" or ";" begins a comment that ends with its line. A secret
 * may contain these characters. If one follows a blank, the key must be the last on its line,
 * because any further keys would seem to be commented out.
 *
 * The module is pure. */
#ifndef TC_HTTP_SIGV4_KEY_LIST_H
#define TC_HTTP_SIGV4_KEY_LIST_H

#include "http/sigv4/sigv4.h"

/* Take the next key from *rest. The key points into the text.
 *   Errors   TC_ENOTFOUND  the list has no more keys
 *            TC_EINVAL     the next entry is malformed */
TC_MUST_USE tc_err sigv4_key_list_next(struct tc_slice *rest, struct sigv4_credentials *ret_key);

#endif
