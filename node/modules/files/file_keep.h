/* Stores the parts of an upload on a majority of their partition's voters (actors/services/file_part.h). The entry node
 * sends each part to all members of the group, and writes it to its own disk only if it is one of them.
 *
 * The voters may change before the command commits. So the call remembers who has synced each part, and after the
 * commit it counts again among the voters of that moment. Everything runs on the call's worker. */
#ifndef BELFRY_FILES_FILE_KEEP_H
#define BELFRY_FILES_FILE_KEEP_H

#include "node/core/module.h"

extern struct module file_keep_module;

#endif
