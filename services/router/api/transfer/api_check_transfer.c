/* Validation of export and import requests. */
#include "router/api/decode/api_check_private.h"
#include "router/api/tables/api_check_units.h"
#include "router/api/transfer/api_types_transfer.h"

static bool refuse_ion(struct api_decoder *d, const char *member) {
    return api_invalid(d, INVALID_VALUES "%s ION is not supported by this version of Tercet",
                       member);
}

bool api_check_export(struct api_decoder *d, const void *input) {
    const struct api_export *in = input;
    bool incremental = in->type == API_EXPORT_INCREMENTAL;
    if (in->format == API_FORMAT_ION)
        return refuse_ion(d, "ExportFormat");
    if (incremental && (in->increment == NULL || in->increment->from.data == NULL))
        return api_invalid(d, INVALID_VALUES "ExportType INCREMENTAL_EXPORT needs the "
                                             "ExportFromTime of an IncrementalExportSpecification");
    if (incremental && in->at.data != NULL)
        return api_invalid(d, INVALID_VALUES "ExportTime is not for INCREMENTAL_EXPORT: "
                                             "ExportToTime is");
    if (!incremental && in->increment != NULL)
        return api_invalid(d, INVALID_VALUES "IncrementalExportSpecification is for ExportType "
                                             "INCREMENTAL_EXPORT only");
    return true;
}

static bool check_csv(struct api_decoder *d, const struct api_csv *csv) {
    static const char delimiters[] = ",;:|\t ";
    if (csv->delimiter.len == 1 && strchr(delimiters, csv->delimiter.data[0]) == NULL)
        return api_invalid(d, INVALID_VALUES "Delimiter must be one of , ; : | tab and space");
    for (size_t i = 0; i < csv->header.count; i++)
        for (size_t k = 0; k < i; k++)
            if (tc_slice_eq(csv->header.items[i], csv->header.items[k]))
                return api_invalid(d, INVALID_VALUES "HeaderList has a name twice: %.*s",
                                   TC_SLICE_ARGS(csv->header.items[i]));
    return true;
}

bool api_check_import(struct api_decoder *d, const void *input) {
    const struct api_import *in = input;
    const struct api_csv *csv = in->options ? in->options->csv : NULL;
    if (in->format == API_FORMAT_ION)
        return refuse_ion(d, "InputFormat");
    if (csv && in->format != API_FORMAT_CSV)
        return api_invalid(d, INVALID_VALUES "InputFormatOptions are for InputFormat CSV only");
    return (csv == NULL || check_csv(d, csv)) && api_check_create_table(d, in->table);
}
