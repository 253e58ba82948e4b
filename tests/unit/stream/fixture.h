/* What the test files share. */
#ifndef TC_TESTS_STREAM_FIXTURE_H
#define TC_TESTS_STREAM_FIXTURE_H

#include "world.h"

#define STATE(name) TERCET__PB__CAPTURE_STATE__CAPTURE_##name
#define FAULT(name) TERCET__PB__STREAM_FAULT__FAULT_##name
#define FROM(name)  TERCET__PB__ITERATOR_TYPE__ITERATOR_##name

extern struct consumer consumer;
static struct lease *const root = &consumer.leases[0];
static struct daemon *const first = &world.daemons[0];
static struct group *const group = &world.groups[0];

void raise_level(unsigned level);
void write_and_trim(int count);
void write_periods(int count);
/* Let the groups, the daemons and the consumer finish, and require every record that is owed. */
void read_everything(void);
int end_test(void **state);
int run_outage_tests(void);

#endif
