/* Reads the rows of a pair of accounts. */
#include "actors/shared/pairs.h"

const struct field pair_fields[] = {FIELD_STRING(1, pair, username, 0, 0, 0),
                                    FIELD_BOOL(2, pair, asked, 0),
                                    FIELD_BOOL(3, pair, blocks, 0),
                                    FIELD_ID(4, pair, conversation, 0),
                                    FIELD_INT(5, pair, named_ms, 0, INT64_MAX, 0),
                                    FIELDS_END};

enum err pair_conversation(struct rows *rows, struct id one, struct id other, struct id *out)
{
    struct id_pair key = id_pair(one, other);
    struct pair row = {0};
    struct bytes value;
    enum err err = rows_get(rows, TABLE_PAIR, id_pair_bytes(&key), &value);
    if (err == OK) {
        err = field_unpack(pair_fields, value, &row);
    }
    *out = row.conversation;
    return err == ERR_NOT_FOUND ? OK : err;
}
