#include "base/mutant.h"

const char *tc_mutant;
