/* Erasing positions stays within its part, and leaves little to repeat. The first byte has the format and whether the
 * part is the first and the last. */
#include <stdlib.h>

#include "actors/files/gps.h"
#include "tests/fuzz/fuzz.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    if (size > 1) {
        struct gps_part part = {mem_copy(data + 1, size - 1), size - 1, data[0] & 4, (data[0] & 8) != 0};
        (void)gps_format_of(bytes_of(part.ptr, part.len));
        size_t done = gps_erase((enum gps_format)(data[0] & 3), part);
        CHECK(done > 0 && done <= part.len && part.len - done <= (part.is_last ? 0 : GPS_REPEAT_BYTES));
        free(part.ptr);
    }
    return 0;
}
