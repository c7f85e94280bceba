/* Encodes and decodes the marker of a result that was not stored. */
#include "actors/queue/rows/lost_result.h"

enum { MARK = '!', MARKER_BYTES = 2 }; /* job_note.h has the other marks */

const char *const result_loss_names[] = {"too_large", "not_json", "quota", "disk_full", NULL};

struct bytes lost_result_encode(enum result_loss cause)
{
    static const uint8_t markers[RESULT_LOSSES][MARKER_BYTES] = {
        {MARK, RESULT_TOO_LARGE}, {MARK, RESULT_NOT_JSON}, {MARK, RESULT_OVER_QUOTA}, {MARK, RESULT_DISK_FULL}};
    return bytes_of(markers[cause], MARKER_BYTES);
}

bool lost_result_decode(struct bytes value, enum result_loss *out)
{
    if (value.len != MARKER_BYTES || value.ptr[0] != MARK || value.ptr[1] >= RESULT_LOSSES) {
        return false;
    }
    *out = (enum result_loss)value.ptr[1];
    return true;
}

bool lost_result_is_uncharged(struct bytes value)
{
    enum result_loss cause;
    return lost_result_decode(value, &cause) && (cause == RESULT_OVER_QUOTA || cause == RESULT_DISK_FULL);
}
