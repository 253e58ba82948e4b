/* Options of tercet-gac (see daemon/options.h for the columns). */
#ifndef TC_SERVICES_GAC_OPTIONS_H
#define TC_SERVICES_GAC_OPTIONS_H

#include "daemon/options.h"

#define GAC_OPTIONS(X)                                                                             \
    X(U64, tables_max, "10000", 1, 1000000, "tables",                                              \
      "maximum number of tables whose throughput is tracked; reports for further tables are "      \
      "rejected")

DAEMON_OPTIONS(gac_options, "Global admission control", GAC_OPTIONS)

#endif
