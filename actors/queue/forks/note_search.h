/* Searches the notes of a topic's parents and children, to decide whether a fork can wait for room. */
#ifndef BELFRY_ACTORS_QUEUE_FORK_NOTE_SEARCH_H
#define BELFRY_ACTORS_QUEUE_FORK_NOTE_SEARCH_H

#include "actors/queue/rows/job_note.h"

/* It writes no row. Setting *out_stop ends the search. */
typedef enum err fork_note_visitor(struct queue *queue, struct queue_group *group, uint64_t number,
                                   const struct job_note *note, void *data, bool *out_stop);

/* Visits the notes of each open group that has forks, from the newest back, within one budget. */
enum err fork_notes_search(struct queue *queue, fork_note_visitor *visit, void *data) MUST_USE;

#endif
