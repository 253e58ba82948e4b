/* A test fixture with two tables, whose items are identified by single letters. */
#ifndef TC_TESTS_SCRUBBER_HISTORY_RIG_H
#define TC_TESTS_SCRUBBER_HISTORY_RIG_H

#include "engine/system/system.h"
#include "fake_archive.h"

enum {
    TABLE = 100, /* group 7 and the groups that it is split into */
    OTHER = 101, /* group 8 */
};

struct rig {
    struct fake_archive archive;
    struct fake_archive_log *system, *group, *other;
    Tercet__Pb__GlobalState *global; /* for record_table */
    uint64_t second_group_id;        /* likewise; 0: none */
    uint64_t requested_ms;           /* for read_at */
    struct tc_buf why;
    char seen[200]; /* "key=item " of every item */
};

void put_record(struct rig *r, const struct system_record *record);
void record_table(struct rig *r, uint64_t table_id, uint64_t group_id);
int setup(void **state);
int setup_bundled(void **state);
int teardown(void **state);
struct tc_slice key_of(char name);
uint64_t put(struct rig *r, struct fake_archive_log *l, char name, const char *item);
tc_err visit(void *user, struct tc_slice key, struct tc_slice item);
tc_err read_at(struct rig *r, uint64_t at_ms, uint64_t table_id);
void expect(struct rig *r, uint64_t at_ms, uint64_t table_id, const char *items);
void lock(struct rig *r, char name, const char *item, uint64_t number);
uint64_t decide(struct rig *r, const char *names, uint64_t number);

/* Run a test twice: with segments only, and with bundles. */
#define BOTH(test)                                                                                 \
    cmocka_unit_test_setup_teardown(test, setup, teardown),                                        \
        cmocka_unit_test_setup_teardown(test, setup_bundled, teardown)

int backup_tests(void);
int loss_tests(void);
int recovery_tests(void);

#endif
