/* The definition of the table that a view reports on. */
#ifndef TC_CONSOLE_VIEWS_DESCRIPTOR_H
#define TC_CONSOLE_VIEWS_DESCRIPTOR_H

#include "console/views/view.h"
#include "proto/table.pb-c.h"

/* Read the descriptor of v->table into v->arena.
 *   Errors   TC_ENOTFOUND, with the message set; those of catalog_get */
TC_MUST_USE tc_err descriptor_read(struct view *v, Tercet__Pb__TableDescriptor **ret_descriptor);

#endif
