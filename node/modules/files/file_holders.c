/* Looks up the holders of a file. */
#include "node/modules/files/file_holders.h"

#include "actors/kind.h"
#include "node/partition/partition.h"

void file_holders_list(struct node *node, struct id file, struct holders *out)
{
    out->len = 0;
    if (id_is_placed(file, node->data_partitions)) {
        members_of_partition(node, id_partition(file), out);
    }
}

static unsigned index_of(const struct holders *holders, uint64_t replica)
{
    unsigned i = 0;
    while (i < holders->len && holders->replicas[i] != replica) {
        i++;
    }
    return i;
}

bool file_holders_include(const struct holders *holders, uint64_t replica)
{
    return index_of(holders, replica) < holders->len;
}

bool file_holders_has_voter(const struct holders *holders, uint64_t replica)
{
    unsigned i = index_of(holders, replica);
    return i < holders->len && holders->roles[i] == RAFT_GROUP_VOTER;
}

int64_t file_holders_digest(struct node *node, struct id file)
{
    struct holders holders;
    uint64_t sum = 0; /* replica numbers are random */
    file_holders_list(node, file, &holders);
    for (unsigned i = 0; i < holders.len; i++) {
        sum += holders.roles[i] == RAFT_GROUP_VOTER ? holders.replicas[i] : 0;
    }
    return (int64_t)(sum % INT64_MAX) + 1;
}

bool file_is_stored_here(struct node *node, struct id file)
{
    struct holders holders;
    if (id_is_placed(file, node->data_partitions) && !partition_is_remote(&node->partitions[id_partition(file)])) {
        return true;
    }
    file_holders_list(node, file, &holders);
    return file_holders_include(&holders, node->replica);
}
