/* A cmocka test that proves both a rule and its own sensitivity: the rule must hold in the real
 * code, and must be broken when its mutant (base/mutant.h) is enabled. */
#ifndef TC_TESTS_MUTANT_RULE_H
#define TC_TESTS_MUTANT_RULE_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "base/mutant.h"

struct mutant_rule {
    const char *mutant;
    bool (*holds)(void); /* sets up its own fixture */
};

static inline void mutant_rule_test(void **state) {
    const struct mutant_rule *rule = *state;
    tc_mutant = NULL;
    if (!rule->holds())
        fail_msg("the rule does not hold");
    tc_mutant = rule->mutant;
    if (rule->holds())
        fail_msg("mutant %s survives", rule->mutant);
    tc_mutant = NULL;
}

/* One element of an array of struct CMUnitTest. */
#define MUTANT_RULE(mutant, holds)                                                                 \
    {                                                                                              \
        .name = #holds ", " mutant, .test_func = mutant_rule_test,                                 \
        .initial_state = &(struct mutant_rule) {                                                   \
            mutant, holds                                                                          \
        }                                                                                          \
    }

#endif
