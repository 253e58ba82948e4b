#include "transfer/options.h"

static const char *set_csv_options(struct transfer_options *o, struct transfer_csv_config *csv) {
    if (o->separator) {
        const char *c = strcmp(o->separator, "tab") == 0 ? "\t" : o->separator;
        if (strlen(c) != 1 || !strchr(",;:|\t ", c[0]))
            return "a separator is one of ',', ';', ':', '|', 'tab' or a space";
        csv->separator = c[0];
    }
    struct tc_slice rest = tc_slice_str(o->columns ? o->columns : "");
    while (rest.len > 0 && csv->name_count < API_CSV_COLUMNS_MAX)
        o->column_names[csv->name_count++] = tc_slice_cut(&rest, ',');
    if (rest.len > 0)
        return "--columns has too many names; put them into a header line instead";
    csv->names = csv->name_count > 0 ? o->column_names : NULL;
    return transfer_csv_extend(csv, &o->csv);
}

const char *transfer_options_apply(struct transfer_options *o,
                                   struct transfer_rows_config *config) {
    static const struct {
        const char *name;
        enum transfer_format format;
    } FORMATS[] = {
        {"dynamodb-json", TRANSFER_FORMAT_JSON},
        {"json", TRANSFER_FORMAT_JSON},
        {"ion", TRANSFER_FORMAT_ION},
        {"csv", TRANSFER_FORMAT_CSV},
        {"typed-csv", TRANSFER_FORMAT_CSV},
        {"raw-csv", TRANSFER_FORMAT_CSV},
    };
    const bool converts_cells = o->csv.types || o->csv.decimal || o->csv.apostrophes;
    *config =
        (struct transfer_rows_config){.format = TRANSFER_FORMAT_ANY,
                                      .codec = TRANSFER_ANY,
                                      .plain_json = o->format && strcmp(o->format, "json") == 0,
                                      .encoding = o->encoding,
                                      .source_table = o->source_table,
                                      .target_table = o->table};
    for (size_t i = 0; o->format && i < sizeof FORMATS / sizeof *FORMATS; i++)
        if (strcmp(o->format, FORMATS[i].name) == 0)
            config->format = FORMATS[i].format;
    if (o->format && config->format == TRANSFER_FORMAT_ANY)
        return "unknown format; use dynamodb-json, json, ion or csv";
    if (!o->format && (o->columns || o->separator || converts_cells))
        config->format = TRANSFER_FORMAT_CSV;
    if (converts_cells && config->format != TRANSFER_FORMAT_CSV)
        return "--types, --decimal and --apostrophes apply only to CSV";
    if (o->encoding && !transfer_encoding_is_known(o->encoding))
        return "--encoding: this system does not know that encoding; `iconv -l` lists the names";
    if (o->source_table && !o->source_table[0])
        return "--source-table: the name is empty";
    return set_csv_options(o, &config->csv);
}
