/* Describes the layout in sentences. */
#include "node/cli/operator_layout.h"

#include <stdio.h>
#include <string.h>

#include "cluster/layout.h"
#include "node/outbound/json_members.h"

static long long number(const json_t *object, const char *name)
{
    return json_integer_value(json_object_get(object, name));
}

static bool member_is(const json_t *object, const char *name, const char *text)
{
    return strcmp(member_string_or_empty(object, name), text) == 0;
}

bool operator_layout_matters(const json_t *cluster)
{
    const json_t *nodes = json_object_get(cluster, "nodes");
    bool matters = json_array_size(nodes) >= LAYOUT_NODES_MIN || number(cluster, "sets") > 0;
    for (size_t i = 0; i < json_array_size(nodes); i++) {
        matters = matters || !member_is(json_array_get(nodes, i), "placement", "all");
    }
    return matters && json_object_get(cluster, "sets") != NULL;
}

void operator_layout_label_node(json_t *node)
{
    const char *placement = member_string_or_empty(node, "placement");
    bool is_in_set = strcmp(placement, "set") == 0;
    (void)json_object_set_new(node, "place",
                              is_in_set ? json_sprintf("set %lld", number(node, "in_set")) : json_string(placement));
}

/* Prints nothing if no partition has the flag. */
static void print_partitions(const json_t *cluster, const char *title, bool (*is_listed)(const json_t *partition))
{
    const json_t *partitions = json_object_get(cluster, "partitions");
    bool any = false;
    for (size_t i = 0; i < json_array_size(partitions); i++) {
        if (is_listed(json_array_get(partitions, i))) {
            (void)printf("%s %zu", any ? "," : title, i);
            any = true;
        }
    }
    if (any) {
        (void)putchar('\n');
    }
}

static bool is_leaderless(const json_t *partition)
{
    return !json_is_string(json_object_get(partition, "leader"));
}

static bool is_under_replicated(const json_t *partition)
{
    return json_is_true(json_object_get(partition, "under_replicated"));
}

void operator_layout_print_summary(const json_t *cluster)
{
    long long sets = number(cluster, "sets");
    if (json_is_false(json_object_get(cluster, "zones_set"))) {
        (void)puts("Not every node has a --zone, so it is unknown what the loss of a zone does.");
    } else if (json_is_true(json_object_get(cluster, "zone_loss_tolerated"))) {
        (void)puts("The cluster survives the loss of any one zone right now.");
    } else {
        (void)puts("The loss of one zone could stop a partition right now.");
    }
    if (sets > 0) {
        const char *copies = member_string_or_empty(cluster, "copies");
        (void)printf("Each partition has %s copies, on %lld set%s of nodes; a set survives %s.\n", copies, sets,
                     sets == 1 ? "" : "s", strcmp(copies, "5") == 0 ? "two failures" : "one failure");
    } else {
        (void)puts("Every node that is not a gateway holds every partition.");
    }
    print_partitions(cluster, "Partitions without a leader:", is_leaderless);
    print_partitions(cluster, "Under-replicated partitions:", is_under_replicated);
}

/* The address of the node that a member of the move names, or else its id. */
static const char *address_of(const json_t *cluster, const json_t *move, const char *member)
{
    const json_t *nodes = json_object_get(cluster, "nodes");
    const char *id = member_string_or_empty(move, member);
    for (size_t i = 0; i < json_array_size(nodes); i++) {
        const json_t *node = json_array_get(nodes, i);
        if (member_is(node, "id", id) && !member_is(node, "address", "")) {
            return member_string_or_empty(node, "address");
        }
    }
    return id;
}

static void print_move(const json_t *cluster, const json_t *move)
{
    const char *from = address_of(cluster, move, "from"), *to = address_of(cluster, move, "to");
    (void)printf("  partition %lld ", number(move, "partition"));
    if (member_is(move, "state", "releasing")) {
        (void)printf("leaves %s: another node has taken its place\n", from);
        return;
    }
    (void)printf("to %s", to);
    if (from[0] != 0) {
        (void)printf(", in place of %s", from);
    }
    if (member_is(move, "state", "copying")) {
        (void)printf(": copying, %lld %% (%.1f MiB)\n", number(move, "percent"),
                     (double)number(move, "bytes") / (1 << 20));
    } else {
        (void)printf(": catching up on log and files, %lld %% of the log\n", number(move, "percent"));
    }
}

void operator_layout_print_moves(const json_t *cluster)
{
    const json_t *moves = json_object_get(cluster, "moves");
    size_t waiting = 0;
    for (size_t i = 0; i < json_array_size(moves); i++) {
        waiting += member_is(json_array_get(moves, i), "state", "waiting");
    }
    if (json_array_size(moves) > 0) {
        (void)printf("Moves of copies: %zu under way, %zu waiting\n", json_array_size(moves) - waiting, waiting);
    }
    for (size_t i = 0; i < json_array_size(moves); i++) {
        if (!member_is(json_array_get(moves, i), "state", "waiting")) {
            print_move(cluster, json_array_get(moves, i));
        }
    }
}

void operator_layout_print_weights(const json_t *cluster)
{
    const json_t *partitions = json_object_get(cluster, "partitions");
    bool has_data = false;
    for (size_t i = 1; i < json_array_size(partitions); i++) {
        has_data = has_data || number(json_array_get(partitions, i), "bytes") >= 1 << 20;
    }
    if (!has_data || json_array_size(json_object_get(cluster, "nodes")) < 2) {
        return;
    }
    (void)puts("Size, and load per minute:");
    for (size_t i = 1; i < json_array_size(partitions); i++) {
        const json_t *partition = json_array_get(partitions, i);
        (void)printf("  partition %-3zu %10.1f MiB %9lld", i, (double)number(partition, "bytes") / (1 << 20),
                     number(partition, "load"));
        if (number(partition, "in_set") > 0) {
            (void)printf("  set %lld", number(partition, "in_set"));
        }
        (void)putchar('\n');
    }
}
