/* Operations that Tercet recognizes but does not implement. Their parameters are validated
 * according to the service model. The response reflects that the feature is absent. It is a
 * not-found error, an empty list, or an error saying that the operation is unsupported. A change is
 * never acknowledged without being made. */
#ifndef TC_ROUTER_API_UNBUILT_H
#define TC_ROUTER_API_UNBUILT_H

#include "router/api/api_op.h"

struct api_request;

/* The decoded input of any unimplemented operation. Only the resource's name or ARN is kept;
 * other members are decoded into `slot` and discarded. */
struct api_unbuilt_input {
    struct tc_slice resource;
    union {
        struct tc_slice text;
        unsigned choice;
        struct api_integer integer;
        void *pointer;
        struct api_list list;
        struct api_slices slices;
        struct api_bindings bindings;
    } slot;
};

struct api_unbuilt {
    const char *name;
    enum api_error error; /* if API_OK, `text` is the response body */
    /* The error message or response body. '$' is replaced by the resource. */
    const char *text;
    const struct api_shape *shape;
};

/* Returns NULL if the operation is not in the table. */
const struct api_unbuilt *api_unbuilt_find(const char *op_name);
/* Return a short description of the response, for the documentation. */
const char *api_unbuilt_summary(const struct api_unbuilt *u);
/* Complete the request. */
void api_unbuilt_respond(struct api_request *req);

#endif
