/* The part of `tercet status` that shows the load of each service and what to scale. */
#ifndef TC_CLI_STATUS_LOAD_PRINT_H
#define TC_CLI_STATUS_LOAD_PRINT_H

struct status;

void load_print(const struct status *s);

#endif
