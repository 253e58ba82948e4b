/* transfer options: checks the options that say how to read the files of an import. */
#ifndef TC_TRANSFER_OPTIONS_H
#define TC_TRANSFER_OPTIONS_H

#include "core/item/api_limits.h"
#include "transfer/rows.h"

/* The options as the user typed them. NULL selects the default. */
struct transfer_options {
    const char *table, *format, *encoding, *source_table, *columns, *separator;
    struct transfer_csv_options csv;
    struct tc_slice column_names[API_CSV_COLUMNS_MAX]; /* private */
};

/* Fill in `config`, which then points into `o`, except for the attributes and the note callback.
 * Returns NULL, or a message about an invalid option. */
const char *transfer_options_apply(struct transfer_options *o, struct transfer_rows_config *config);

#endif
