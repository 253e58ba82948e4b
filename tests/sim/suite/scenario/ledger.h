/* ledger: writers whose every write is known, in two tables, so that it can be said what these held
 * at any moment.
 *
 * An item has one write under way at a time. Each write has a number of its own, expects the number
 * that the item had (or no item), and is repeated until it is known which of the attempts took
 * effect: once another one did, none of the others can any more. So an item's past is a row of
 * changes, each with the interval in which it happened. A third of the writes are transactions over
 * two to four items of both tables that also move money; all money together is none.
 */
#ifndef TC_SIM_SUITE_LEDGER_H
#define TC_SIM_SUITE_LEDGER_H

#include "sim/suite/suite.h"

enum {
    LEDGER_ITEMS = 24, /* even ones in one table, odd ones in the other */
    LEDGER_TABLES = 2,
};

/* What an item became. */
struct ledger_change {
    uint64_t stamp; /* 0: there is none */
    int64_t money;
    uint64_t from_ns, to_ns; /* it happened in between */
    uint64_t group;          /* changes of one transaction have the same number */
};

/* An item as somebody found it. */
struct ledger_row {
    uint64_t stamp;
    int64_t money;
};

/* Both tables as they are said to have been. */
struct ledger_state {
    struct ledger_row rows[LEDGER_ITEMS];
    uint32_t others; /* rows that are no item of the ledger, or stand there twice */
};

const char *suite_ledger_table(uint32_t table);
/* Create the second table and begin to write; opened is called when both are there. */
void suite_ledger_begin(struct suite *s, void (*on_active)(struct suite *s));
void suite_ledger_write(struct suite *s);
/* Writes that are known to have happened. */
uint64_t suite_ledger_changes(void);
/* Take items of the table from text in which each ends with "}}". */
void suite_ledger_read(struct ledger_state *state, uint32_t table, struct tc_slice text);
/* Is that what both held at the moment? Clocks may be apart by clock_error_ns. Only once nothing is
 * under way any more. False: the text says what is wrong. */
bool suite_ledger_matches(const struct ledger_state *state, uint64_t at_ns, uint64_t clock_error_ns,
                          char *text, size_t max);

#endif
