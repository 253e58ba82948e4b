/* The archiver's intake across restores, second clusters and power losses. It is built with its
 * mutants, which the tests switch on to show that they would notice. */
#include "leader.h"

#include "base/mutant.h"

int main(void) {
    return restore_tests() | identity_tests() | durability_tests();
}
