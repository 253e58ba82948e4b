/* Tests the deletion of a table's records when another autoadmin has changed its one partition
 * record since the view was read. */
#include "autoadmin/execute/shell_execute_private.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

/* ---- the catalog */

static uint64_t table_version, partition_version; /* 0: the record does not exist */
static tc_err read_error;

static uint64_t *version_of(const char *kind) {
    return strcmp(kind, SYSTEM_KIND_TABLE) == 0 ? &table_version : &partition_version;
}

tc_err catalog_get(struct catalog *s, const char *kind, struct tc_slice name,
                   struct tc_arena *arena, struct system_record *ret_record) {
    (void)s, (void)name, (void)arena;
    *ret_record = (struct system_record){.version = *version_of(kind)};
    return read_error;
}

tc_err catalog_delete(struct catalog *s, const char *kind, struct tc_slice name,
                      uint64_t expected) {
    (void)s, (void)name;
    if (*version_of(kind) != expected)
        return TC_ESTALE;
    *version_of(kind) = 0;
    return TC_OK;
}

tc_err shell_write_record(struct catalog *system, const char *kind, struct tc_slice name,
                          uint64_t version, uint64_t expected, const ProtobufCMessage *message) {
    (void)system, (void)kind, (void)name, (void)version, (void)expected, (void)message;
    return TC_EINTERNAL;
}

tc_err shell_control(struct catalog *system, uint32_t node, const char *method,
                     const ProtobufCMessage *message) {
    (void)system, (void)node, (void)method, (void)message;
    return TC_EINTERNAL;
}

const struct system_record *model_get(const struct model *m, enum model_kind kind,
                                      struct tc_slice name) {
    (void)m, (void)kind, (void)name;
    return NULL;
}

struct tc_slice model_id_name(uint64_t id, char text[MODEL_NAME_BYTES]) {
    (void)id;
    text[0] = 0;
    return TC_SLICE_EMPTY;
}

/* The view has version 1 of both records. */
static tc_err drop_table(uint64_t stored_partition_version) {
    Tercet__Pb__TableDescriptor table = {.table_id = 100}, *tables[] = {&table};
    Tercet__Pb__Partition partition = {.table_id = 100}, *partitions[] = {&partition};
    struct system_record record = {.version = 1};
    const struct shell_view v = {.table_records = {.at = &record, .count = 1},
                                 .partition_records = {.at = &record, .count = 1},
                                 .descriptors = tables,
                                 .partitions = partitions};
    table_version = 1;
    partition_version = stored_partition_version;
    return shell_drop_table(NULL, &v, &(struct plan_action){0});
}

/* ---- tests */

static void no_partition_record_outlives_its_table(void **state) {
    (void)state;
    read_error = TC_OK;
    for (uint64_t version = 0; version <= 2; version++) { /* deleted, unchanged, changed */
        assert_int_equal(drop_table(version), TC_OK);
        assert_int_equal(partition_version, 0);
        assert_int_equal(table_version, 0);
    }
}

static void the_table_stays_if_a_changed_record_cannot_be_read(void **state) {
    (void)state;
    read_error = TC_EUNAVAILABLE;
    assert_int_equal(drop_table(2), TC_EUNAVAILABLE);
    assert_int_equal(table_version, 1);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(no_partition_record_outlives_its_table),
        cmocka_unit_test(the_table_stays_if_a_changed_record_cannot_be_read),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
