/* Computes a QUESTION_PART (view.h) at the partition's leader. */
#ifndef BELFRY_PART_ANSWER_H
#define BELFRY_PART_ANSWER_H

#include "actors/hint.h"
#include "node/remote/view.h"
#include "node/remote/view_source.h"

/* Fills an empty result, which the caller frees in any case. `shipped`: as in struct probe. Errors: ERR_TOO_LARGE, it
 * has spent more than `budget` (node/base/read_budget.h); any other if there is no result for another reason. */
enum err part_answer(const struct view_source *source, const struct question *question, struct rows *shipped,
                     uint64_t budget, struct part_result *out) MUST_USE;
/* If the question asks for a part of a query, splits it into the packed query and the packed struct part_request. */
bool part_question_split(const struct question *question, struct bytes *out_query, struct bytes *out_request);

#endif
