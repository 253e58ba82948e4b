/* ledger: writers that track the outcome of every write to two tables, so that a checker knows
 * what the tables held at any time.
 *
 * Each item has at most one write in flight. Every attempt carries a unique stamp and is
 * conditional on the item's previous stamp (or absence), so at most one attempt can succeed. A
 * write is retried until the writer knows which attempt took effect. An item's history is thus a
 * sequence of changes, each with the interval in which it happened.
 *
 * A third of the writes are transactions over two to four items of both tables. They also move
 * money, and the balances always add up to zero.
 */
#ifndef TC_SIM_SUITE_LEDGER_H
#define TC_SIM_SUITE_LEDGER_H

#include "sim/suite/suite.h"

enum {
    LEDGER_ITEMS = 24, /* even ones in one table, odd ones in the other */
    LEDGER_TABLES = 2,
};

/* The state of an item after a write. */
struct ledger_change {
    uint64_t stamp; /* 0: the item does not exist */
    int64_t money;
    uint64_t from_ns, to_ns; /* the write took effect in this interval */
    uint64_t group;          /* changes of one transaction have the same number */
};

/* An item as it was read. */
struct ledger_row {
    uint64_t stamp;
    int64_t money;
};

/* The contents of both tables, as they were read. */
struct ledger_state {
    struct ledger_row rows[LEDGER_ITEMS];
    uint32_t others; /* unexpected or duplicate rows */
};

const char *suite_ledger_table(uint32_t table);
/* Create the second table, and call on_active when it is ACTIVE. */
void suite_ledger_begin(struct suite *s, void (*on_active)(struct suite *s));
void suite_ledger_write(struct suite *s);
/* Return the number of item changes that are known to have happened. */
uint64_t suite_ledger_changes(void);
/* Add a table's items to state. Each item in `text` must end with "}}". */
void suite_ledger_read(struct ledger_state *state, uint32_t table, struct tc_slice text);
/* Return true if both tables may have had this state at at_ns; otherwise describe the difference
 * in text. Call this only when no write is in flight. */
bool suite_ledger_matches(const struct ledger_state *state, uint64_t at_ns, uint64_t clock_error_ns,
                          char *text, size_t max);

#endif
