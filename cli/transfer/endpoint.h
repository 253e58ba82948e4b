/* The options of commands that use the DynamoDB API. */
#ifndef TC_CLI_TRANSFER_ENDPOINT_H
#define TC_CLI_TRANSFER_ENDPOINT_H

#include "cli/common/command.h"
#include "http/apiclient/connection.h"

#define ENDPOINT_CREDENTIALS_HELP                                                                  \
    "Requests are signed with AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or by default with "    \
    "the credentials of `tercet local up`."

extern const struct command_option endpoint_option_table[];

/* Override the target's endpoint and certificate authority with the options that were given. */
void endpoint_apply_options(struct client_target *target);

#endif
