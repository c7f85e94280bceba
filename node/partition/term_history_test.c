/* Replicas that began their notes in different terms judge an old backup alike. */
#include "node/partition/term_history.h"

#include "actors/system/backup_records.h"
#include "node/partition/command.h"
#include "tests/support/test.h"

enum { PARTITION = 3, LAST_TERM = 40 };

/* Each term has one command, whose index is the term's number. An earlier release has applied those up to `upgraded`.
 */
static struct state_partition replica_at(uint64_t term, uint64_t upgraded)
{
    struct state_partition metadata = {0};
    for (uint64_t at = 1; at <= term; at++) {
        const struct apply_entry entry = {ENTRY_COMMAND, at, at, bytes_of(&at, sizeof at)};
        if (at > upgraded) {
            term_history_note(&metadata, &entry);
        }
        metadata.applied_index = metadata.applied_term = metadata.order_index = at;
    }
    return metadata;
}

/* The records of a leader that was upgraded in that term, from the term `first` on. */
static struct buf records_of(uint64_t upgraded, uint64_t first)
{
    struct buf records = {0};
    for (uint64_t term = first; term < LAST_TERM; term++) {
        const struct term_note note = replica_at(term + 1, upgraded).terms.notes[1];
        const struct term_record record = {.partition = PARTITION,
                                           .term = note.term,
                                           .id = note.id,
                                           .last_index = (int64_t)note.last_index,
                                           .next_term = note.term + 1};
        buf_add(&records, &record, sizeof record);
    }
    return records;
}

/* In a rolling upgrade, a follower begins its notes before the node that later leads and records them. */
static void test_a_follower_that_was_upgraded_first_agrees_with_its_leader(void **unused)
{
    (void)unused;
    const struct state_partition follower = replica_at(LAST_TERM, 5), leader = replica_at(LAST_TERM, 7);
    struct buf records = records_of(7, 7);
    for (uint64_t term = 1; term <= LAST_TERM; term++) {
        const struct state_partition point = replica_at(term, 5);
        assert_int_equal(term_history_compare(&leader, &point, PARTITION, buf_bytes(&records)), TERMS_AGREE);
        assert_int_equal(term_history_compare(&follower, &point, PARTITION, buf_bytes(&records)), TERMS_AGREE);
    }
    buf_free(&records);
}

static void test_a_note_that_was_never_recorded_is_forgotten(void **unused)
{
    (void)unused;
    const struct state_partition state = replica_at(LAST_TERM, 5), point = replica_at(6, 5);
    struct buf late = records_of(5, 10), of_another_partition = records_of(7, 7);
    assert_int_equal(term_history_compare(&state, &point, PARTITION, buf_bytes(&late)), TERMS_FORGOTTEN);
    assert_int_equal(term_history_compare(&state, &point, 1, buf_bytes(&of_another_partition)), TERMS_FORGOTTEN);
    buf_free(&late);
    buf_free(&of_another_partition);
}

/* Has three commands in each term. Release 0.8.0 applies those from `first` to `last`, and so drops the notes. */
static struct state_partition rolled_back_at(uint64_t index, uint64_t first, uint64_t last)
{
    struct state_partition metadata = {.version = 8};
    for (uint64_t at = 1; at <= index; at++) {
        const struct apply_entry entry = {ENTRY_COMMAND, at, (at + 2) / 3, bytes_of(&at, sizeof at)};
        if (at >= first && at <= last) {
            metadata.terms = (struct term_history){0};
        } else {
            term_history_note(&metadata, &entry);
        }
        metadata.applied_index = metadata.order_index = at;
        metadata.applied_term = entry.term;
    }
    return metadata;
}

/* Whenever the rollback begins and ends, also within a term, and whether or not the other replica had one. */
static void test_a_rollback_in_a_held_upgrade_makes_no_earlier_state_foreign(void **unused)
{
    enum { ENTRIES = 12 };
    (void)unused;
    for (uint64_t first = 1; first <= ENTRIES; first++) {
        for (uint64_t last = first; last <= ENTRIES; last++) {
            const struct state_partition states[] = {rolled_back_at(ENTRIES, first, last),
                                                     rolled_back_at(ENTRIES, 0, 0)};
            for (uint64_t index = 1; index <= ENTRIES; index++) {
                const struct state_partition point = rolled_back_at(index, first, last);
                const struct state_partition steady = rolled_back_at(index, 0, 0);
                assert_int_equal(term_history_compare(&states[0], &point, PARTITION, BYTES_NONE), TERMS_AGREE);
                assert_int_equal(term_history_compare(&states[0], &steady, PARTITION, BYTES_NONE), TERMS_AGREE);
                assert_int_equal(term_history_compare(&states[1], &point, PARTITION, BYTES_NONE), TERMS_AGREE);
                assert_int_not_equal(term_history_compare(&point, &states[0], PARTITION, BYTES_NONE), TERMS_DIVERGE);
            }
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_follower_that_was_upgraded_first_agrees_with_its_leader),
        cmocka_unit_test(test_a_note_that_was_never_recorded_is_forgotten),
        cmocka_unit_test(test_a_rollback_in_a_held_upgrade_makes_no_earlier_state_foreign)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
