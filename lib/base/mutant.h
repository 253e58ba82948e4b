/* Mutants: named bugs that can be switched on, to check that the tests detect them.
 *
 * TC_MUTANT("name") is the constant 0 in everything that ships. Only the test builds of a library
 * define TC_MUTANTS. Each name is listed in a mutants.txt under tests/sim, together with the test
 * that must catch it; `./dev mutants` runs them.
 */
#ifndef TC_BASE_MUTANT_H
#define TC_BASE_MUTANT_H

#include <string.h>

/* The name of the enabled mutant, or NULL. Only tests set it. */
extern const char *tc_mutant;

#ifdef TC_MUTANTS
#define TC_MUTANT(name) (tc_mutant != NULL && strcmp(tc_mutant, name) == 0)
#else
#define TC_MUTANT(name) (0)
#endif

#endif
