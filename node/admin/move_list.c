/* Encodes the moves of a census. */
#include "node/admin/move_list.h"

#include <stdio.h>

#include "node/peers/peers.h"

const struct field move_out_fields[] = {FIELD_INT(1, move_out, partition, 0, INT64_MAX, FIELD_REQUIRED),
                                        FIELD_ENUM(2, move_out, state, move_states, FIELD_REQUIRED),
                                        FIELD_STRING(3, move_out, from, 0, 0, 0),
                                        FIELD_STRING(4, move_out, to, 0, 0, 0),
                                        FIELD_INT(5, move_out, percent, 0, 100, 0),
                                        FIELD_INT(6, move_out, bytes, 0, INT64_MAX, 0),
                                        FIELDS_NAMED("Move")};

#define SET(member, value) FIELD_SET(move_out_fields, &out, struct move_out, member, value)

void move_list_name(struct node *node, uint64_t replica, char out[ID_TEXT_BYTES + 1])
{
    out[ID_TEXT_BYTES] = 0; /* peers_name writes no terminator */
    if (!peers_name(node->peers, replica, out)) {
        (void)snprintf(out, ID_TEXT_BYTES + 1, "replica %016llx", (unsigned long long)replica);
    }
}

static void add_move(struct node *node, const struct census_move *move, struct buf *objects)
{
    char from[ID_TEXT_BYTES + 1], to[ID_TEXT_BYTES + 1];
    struct move_out out = {0};
    SET(partition, move->partition);
    SET(state, (int)move->state);
    if (move->from != 0) {
        move_list_name(node, move->from, from);
        SET(from, bytes_str(from));
    }
    if (move->to != 0) {
        move_list_name(node, move->to, to);
        SET(to, bytes_str(to));
    }
    if (move->state == MOVE_COPYING || move->state == MOVE_CATCHING_UP) {
        SET(percent, move->percent);
    }
    if (move->state == MOVE_COPYING) {
        SET(bytes, (int64_t)move->bytes);
    }
    field_objects_add(objects, move_out_fields, &out);
}

void move_list_write(struct node *node, const struct census *census, struct buf *objects)
{
    for (size_t i = 0; i < census->moves_len; i++) {
        add_move(node, &census->moves[i], objects);
    }
}
