/* The JSON writer for --json output. */
#include "emit/emit.h"
