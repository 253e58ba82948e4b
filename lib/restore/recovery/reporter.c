#include "restore/recovery/reporter.h"

#include <stdarg.h>
#include <stdio.h>

enum {
    MESSAGE_BYTES_MAX = 4096,
};

__attribute__((format(printf, 3, 0))) static void
send_message(const struct recovery_reporter *r, bool is_error, const char *format, va_list args) {
    char text[MESSAGE_BYTES_MAX];
    (void)vsnprintf(text, sizeof text, format, args);
    r->message(r->user, is_error, text);
}

void recovery_error(const struct recovery_reporter *r, const char *format, ...) {
    va_list args;
    va_start(args, format);
    send_message(r, /* is_error= */ true, format, args);
    va_end(args);
}

void recovery_note(const struct recovery_reporter *r, const char *format, ...) {
    va_list args;
    va_start(args, format);
    send_message(r, /* is_error= */ false, format, args);
    va_end(args);
}
