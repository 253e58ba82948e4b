/* `tercet archive copy`: opens both archives and prints the result. restore/copy/copy.h does the
 * work. */
#ifndef TC_CLI_ARCHIVE_ARCHIVE_COPY_H
#define TC_CLI_ARCHIVE_ARCHIVE_COPY_H

struct archive_copy_options {
    const char *root_key;
    bool verify;
    bool prune;
    bool allow_partial;
};

/* Return the exit status. */
int archive_copy_command(const char *source_url, const char *target_url,
                         const struct archive_copy_options *options);

#endif
