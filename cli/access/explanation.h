/* Prints a router's explanation of a decision (lib/iam/explain.h) on standard output. Policies and
 * requests are written by users, so control characters are escaped. */
#ifndef TC_CLI_ACCESS_EXPLANATION_H
#define TC_CLI_ACCESS_EXPLANATION_H

#include "core/json/json_node.h"

void explanation_print(const struct json_node *root, bool is_allowed);

#endif
