/* How a reader of the state reads ahead (read_ahead.h). */
#ifndef BELFRY_STORAGE_READ_AHEAD_MODE_H
#define BELFRY_STORAGE_READ_AHEAD_MODE_H

enum read_ahead_mode {
    READ_AHEAD_ADAPTIVE, /* once it scans, without waiting for the pages; the default */
    READ_AHEAD_OFF,      /* for event loops, since even a request for pages may block; they have page_guard.h */
    READ_AHEAD_BULK,     /* for a copy of all rows beside a running node: the disk gets only a few requests at a time */
    READ_AHEAD_PACED,    /* the same, and the reader leaves the disk alone for as long as it has waited for it */
};

#endif
