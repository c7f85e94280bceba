/* Erasing positions stays within its part, and leaves little to repeat. The first byte has the format and whether the
 * part is the first and the last. */
#include <stdlib.h>

#include "actors/files/gps.h"
#include "tests/fuzz/fuzz.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    if (size > 1) {
        bool is_last = (data[0] & 8) != 0;
        struct gps_part part = {mem_copy(data + 1, size - 1), size - 1, data[0] & 4, 0, (data[0] & 16) != 0};
        struct gps_pending pending = {0};
        enum gps_format format = (enum gps_format)(data[0] & 3);
        part.file_size = part.offset + (is_last ? 1 : 2) * part.len;
        (void)gps_format_of(bytes_of(part.ptr, part.len));
        size_t done = gps_erase(format, part, &pending);
        CHECK(done > 0 || !is_last || part.offset > 0); /* a whole file is never refused */
        CHECK(done == 0 || (done <= part.len && part.len - done <= (is_last ? 0 : GPS_REPEAT_BYTES)));
        if (done > 0 && !is_last) { /* the same bytes resume what is pending */
            memcpy(part.ptr, data + 1, part.len);
            part.offset += done;
            CHECK(gps_erase(format, part, &pending) <= part.len);
        }
        free(part.ptr);
    }
    return 0;
}
