/* The kinds of client operations. */
#ifndef TC_SIM_STORE_WORKLOAD_KIND_H
#define TC_SIM_STORE_WORKLOAD_KIND_H

enum world_kind {
    OP_GET,
    OP_GET_EVENTUAL,
    OP_PUT,
    OP_PUT_IF,     /* condition: the item's stamp is the one the client last saw */
    OP_PUT_ABSENT, /* condition: the item does not exist */
    OP_ADD,
    OP_DELETE,
    OP_RANGE,
    OP_RANGE_EVENTUAL,
    OP_KINDS,
};

#endif
