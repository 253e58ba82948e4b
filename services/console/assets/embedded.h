/* The table of built-in files, which CMakeLists.txt generates. */
#ifndef TC_CONSOLE_ASSETS_EMBEDDED_H
#define TC_CONSOLE_ASSETS_EMBEDDED_H

#include <stdint.h>

struct asset {
    const char *path; /* NULL ends the table */
    const uint8_t *data;
    const uint32_t *len;
};

extern const struct asset assets_embedded[];

/* Define NAME and NAME_len from an assembler directive that produces the bytes. */
/* clang-format off */
#define ASSET_DEFINE(name, directive)                                                              \
    __asm__(".pushsection .rodata\n"                                                               \
            ".balign 4\n"                                                                          \
            #name "_len: .long " #name "_end - " #name "\n"                                        \
            #name ": " directive "\n"                                                              \
            #name "_end:\n"                                                                        \
            ".popsection");                                                                        \
    extern const uint32_t name##_len;                                                              \
    extern const uint8_t(name)[]
/* clang-format on */

#endif
