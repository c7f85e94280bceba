/* Encodes and decodes the layout's row. */
#include "node/membership/layout_row.h"

#include "node/base/endian.h"

enum { MASK_BYTES = 8 };

void layout_row_encode(const struct layout *layout, struct id cluster, struct buf *storage, struct system_layout *out)
{
    for (unsigned i = 0; i < layout->nodes_len; i++) {
        const struct layout_node *node = &layout->nodes[i];
        struct system_layout_node item = {.set.has = field_bit(6) - 1,
                                          .replica = bytes_of(&node->replica, sizeof node->replica),
                                          .zone = bytes_str(node->zone),
                                          .gateway = node->is_gateway,
                                          .leaving = node->is_leaving,
                                          .away = node->is_away,
                                          .set_number = node->set};
        field_objects_add(storage, system_layout_node_fields, &item);
    }
    size_t nodes_len = storage->len, placed = layout->sets > 0 ? layout->partitions : 0;
    for (unsigned p = 1; p <= placed; p++) {
        buf_add_be(storage, 1, layout->set_of[p]);
    }
    for (unsigned p = 1; p <= placed; p++) {
        buf_add_be(storage, MASK_BYTES, layout->holders[p]);
    }
    buf_add_char(storage, 0); /* so that it has memory to point into */
    *out = (struct system_layout){.set.has = field_bit(8) - 1,
                                  .epoch = (int64_t)layout->epoch,
                                  .cluster = cluster,
                                  .copies = layout->copies,
                                  .sets = layout->sets,
                                  .has_sharded = layout->has_sharded,
                                  .nodes = bytes_of(storage->ptr, nodes_len),
                                  .set_of = bytes_of(storage->ptr + nodes_len, placed),
                                  .holders = bytes_of(storage->ptr + nodes_len + placed, placed * MASK_BYTES)};
}

static bool decode_nodes(struct bytes nodes, struct layout *out)
{
    struct bytes packed;
    while (field_objects_next(&nodes, &packed)) {
        struct system_layout_node item = {0};
        if (out->nodes_len == LAYOUT_NODES_MAX || field_unpack(system_layout_node_fields, packed, &item) != OK ||
            item.replica.len != sizeof(uint64_t) || item.zone.len >= LAYOUT_ZONE_BYTES ||
            (uint64_t)item.set_number > out->sets) {
            return false;
        }
        struct layout_node *node = &out->nodes[out->nodes_len++];
        *node = (struct layout_node){.is_gateway = item.gateway,
                                     .is_leaving = item.leaving,
                                     .is_away = item.away,
                                     .set = (uint8_t)item.set_number};
        memcpy(&node->replica, item.replica.ptr, item.replica.len);
        if (item.zone.len > 0) {
            memcpy(node->zone, item.zone.ptr, item.zone.len);
        }
    }
    return true;
}

static bool decode_partitions(const struct system_layout *row, struct layout *out)
{
    size_t placed = out->sets > 0 ? out->partitions : 0;
    bool fits = row->set_of.len == placed && row->holders.len == placed * MASK_BYTES;
    for (size_t i = 0; i < placed && fits; i++) {
        out->set_of[i + 1] = row->set_of.ptr[i];
        out->holders[i + 1] = key_u64(bytes_of(row->holders.ptr + i * MASK_BYTES, MASK_BYTES));
        fits = out->set_of[i + 1] >= 1 && out->set_of[i + 1] <= out->sets;
    }
    return fits;
}

void layout_row_decode(const struct system_layout *row, struct id cluster, unsigned partitions, struct layout *out)
{
    *out = (struct layout){.epoch = (uint64_t)row->epoch,
                           .copies = (unsigned)row->copies,
                           .sets = (unsigned)row->sets,
                           .has_sharded = row->has_sharded,
                           .partitions = partitions};
    if (!id_eq(row->cluster, cluster) || (uint64_t)row->sets > LAYOUT_SETS_MAX || partitions > LAYOUT_PARTITIONS_MAX ||
        !decode_nodes(row->nodes, out) || !decode_partitions(row, out)) {
        *out = (struct layout){.epoch = (uint64_t)row->epoch, .copies = (unsigned)row->copies};
    }
}
