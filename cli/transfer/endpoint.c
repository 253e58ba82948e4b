#include "endpoint.h"

#include <stdlib.h>

static struct {
    const char *endpoint, *ca;
} options;

const struct command_option endpoint_option_table[] = {
    {"--endpoint", .alias = "--endpoint-url", .value = "URL", .text = &options.endpoint,
     .help = "Endpoint of the DynamoDB API. Default: $AWS_ENDPOINT_URL, or http://127.0.0.1:8000."},
    {"--ca", .value = "FILE", .text = &options.ca,
     .help = "Certificate authority of an HTTPS endpoint. Default: $AWS_CA_BUNDLE, or the system's "
             "authorities."},
    {0},
};

void endpoint_apply_options(struct client_target *target) {
    if (options.endpoint)
        target->endpoint = options.endpoint;
    const char *bundle = getenv("AWS_CA_BUNDLE");
    target->ca = options.ca == NULL && bundle && bundle[0] ? bundle : options.ca;
}
