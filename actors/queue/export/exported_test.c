/* An export must carry every field of a message's metadata but the producer, whose key another cluster lacks.
 * The slip of a dead letter has members of its own in the message. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "actors/queue/export/exported.h"

static void metadata_has_the_stored_fields(void **state)
{
    const size_t at = field_index(exported_message_fields, offsetof(struct exported_message, metadata));
    const struct field *exported = exported_message_fields[at].sub;
    (void)state;
    for (const struct field *stored = message_metadata_fields; stored->name != NULL; stored++) {
        if (stored->offset != offsetof(struct message_metadata, producer) &&
            stored->offset != offsetof(struct message_metadata, origin_slip) &&
            stored->offset != offsetof(struct message_metadata, has_died_again) &&
            stored->offset != offsetof(struct message_metadata, resumes_slip)) {
            assert_int_equal(exported->offset, stored->offset);
            exported++;
        }
    }
    assert_null(exported->name);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(metadata_has_the_stored_fields)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
