/* A simulated restart zeroes a daemon's .bss, so the coverage build moves gcov's counters out of it.
 * That build uses -fdata-sections, which gives each variable a section with its name. */
SECTIONS {
    .bss.counters 0 : { *(.bss.__gcov*) }
    .bss 0 : { *(.bss .bss.*) }
}
