/* transfer objects: splits a text into JSON objects, which may span lines.
 *
 * DynamoDB's import files have one or more complete objects per line. In such a file, a corrupt
 * line does not affect the other lines. If the first line is not a complete object, the text is
 * read as a document instead. A document holds multi-line objects, an array of objects, or the
 * output of `aws dynamodb scan`: {"Items":[...],"Count":...}.
 *
 * A reader is not thread-safe, and keeps one object in memory. To initialize, zero the struct and
 * set `text`.
 */
#ifndef TC_TRANSFER_FORMAT_OBJECTS_H
#define TC_TRANSFER_FORMAT_OBJECTS_H

#include "transfer/format/text.h"

struct transfer_objects {
    struct transfer_text *text;
    const char *why;
    /* private */
    enum {
        OBJECTS_NOT_BEGUN,
        OBJECTS_LINES,
        OBJECTS_DOCUMENT,
    } mode;
    struct tc_buf line; /* current line of a document, including its newline */
    size_t at;
    uint64_t number;
    struct tc_buf object;
    unsigned depth; /* bracket nesting depth at `at`; 0: between objects */
    bool quoted, escaped;
    bool in_items; /* inside the array of {"Items":[...]} */
    bool skipping; /* skipping the members that follow the Items array */
    bool too_long;
    bool several; /* the buffered line holds several complete objects */
    bool again;   /* detect the mode again, starting at the buffered line */
};

void transfer_objects_deinit(struct transfer_objects *o);

/* Return the next object and the number of the line on which it starts. The object is valid until
 * the next call. On failure, o->why describes the error.
 *    Errors   TC_EINVAL  there is stray text between objects, or an object is not closed
 *             TC_ELIMIT  an object is too long
 *             and the errors of transfer_text_next */
TC_MUST_USE tc_err transfer_objects_next(struct transfer_objects *o, struct tc_slice *ret_object,
                                         uint64_t *ret_line);

#endif
