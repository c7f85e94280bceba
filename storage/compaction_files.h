/* The names that a compaction uses in the state's directory (compaction.h). Checkpoints need them too (durable.c). */
#ifndef BELFRY_STORAGE_COMPACTION_FILES_H
#define BELFRY_STORAGE_COMPACTION_FILES_H

#define COMPACTION_COPY "compact.mdb"
#define COMPACTION_CHECKPOINT "compact.durable"

#endif
