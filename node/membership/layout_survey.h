/* Gathers the input of the layout from the groups' members and the nodes' statuses. Any thread. */
#ifndef BELFRY_LAYOUT_SURVEY_H
#define BELFRY_LAYOUT_SURVEY_H

#include "cluster/layout.h"
#include "node/core/node.h"

/* As its leader reports it, or else its largest replica; zero if none does. */
struct layout_size layout_survey_size(struct node *node, unsigned partition);
/* Whether that node is excluded, and a lack of space is its only fault. */
bool layout_survey_is_only_full(struct node *node, uint64_t replica);
/* Adds members, sizes and rooms to an input that lists its nodes. */
void layout_survey_complete(struct node *node, struct layout_input *input);
/* Gives the current layout, and an input with the same nodes. */
void layout_survey(struct node *node, struct layout *out_layout, struct layout_input *out_input);

#endif
