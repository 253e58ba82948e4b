/* A test cluster whose group GID holds a vector index by dot product, with the filter attribute n.
 *
 * The vector of a row is (value, 1), and its n is the value, so the best hits of the default search
 * are the rows with the greatest values. Row i starts with the value i + 1, and keys ascend with i.
 * No clean page is cached, and a turn runs one step of a search. */
#ifndef TEST_STORE_SEARCH_FIXTURE_H
#define TEST_STORE_SEARCH_FIXTURE_H

#include "cluster.h"

#include "engine/store/schedule/turns.h"

enum {
    SEARCH_ROWS = 640, /* half of their keys are below 0x80 */
    SEARCH_LIMIT = 5,
    SEARCH_DELETED = 0,    /* as a value */
    SEARCH_TABLE_GID = 40, /* an empty group of another table */
};

struct search_fixture {
    struct cluster *cluster;
    struct node *node;            /* a follower, which gets the searches */
    Tercet__Pb__RangeRequest req; /* the default search, until the test changes it */
    Tercet__Pb__VectorSearch search;
    Tercet__Pb__RangeReply *reply; /* the latest one of search_wait */
    int values[SEARCH_ROWS];
};

int search_setup(void **state);
int search_teardown(void **state);
void search_reset_request(struct search_fixture *f);
/* Give `count` rows ascending values, and wait until the connected replicas have applied them. */
void search_write(struct search_fixture *f, int first, int count, int first_value);
/* Return the number of rows whose keys are before this one. */
int search_rank(ProtobufCBinaryData key);

/* Send f->req, and return its token. */
uint64_t search_send(struct search_fixture *f);
/* Run the only search until it has paused `pauses` times, and take it out of the rotation.
 * store__turn_queue lets it continue. */
struct store_turn *search_suspend(struct search_fixture *f, int pauses);
tc_err search_wait(struct search_fixture *f, uint64_t token);
/* Assert that f->reply has the best of the rows in [from, to). */
void search_assert_best(const struct search_fixture *f, int from, int to);
/* Run f->req to its end, and assert the same. */
void search_check(struct search_fixture *f, int from, int to);

#endif
