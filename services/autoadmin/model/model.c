/* The model's life cycle, and its helpers for record names and messages. */
#include "base/assert.h"
#include "model_private.h"
#include "proto/bytes.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

void model_init(struct model *m) {
    *m = (struct model){.large = UINT8_MAX};
    tc_list_init(&m->urgent);
    tc_list_init(&m->watched);
    tc_list_init(&m->strays);
    tc_list_init(&m->tables);
}

void model_deinit(struct model *m) {
    model__free_records(m);
    model__free_groups(m);
    model__free_shared(&m->members);
    model__free_shared(&m->schemas);
    for (uint32_t i = 0; i < m->node_count; i++)
        free(m->nodes[i].addr);
    free(m->nodes);
    tc_buf_deinit(&m->changed);
    tc_buf_deinit(&m->troubled);
}

struct tc_slice model_id_name(uint64_t id, char text[MODEL_NAME_BYTES]) {
    (void)snprintf(text, MODEL_NAME_BYTES, "%020" PRIu64, id);
    return tc_slice_str(text);
}

uint64_t model_name_id(struct tc_slice name) {
    char text[MODEL_NAME_BYTES] = "";
    if (name.len > 0 && name.len < sizeof text)
        memcpy(text, name.data, name.len);
    return strtoull(text, NULL, 10);
}
