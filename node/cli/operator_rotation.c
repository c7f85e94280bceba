/* belfry rotation: says whether the old lines of the secret file can be deleted, or what needs them. */
#include "node/cli/operator_rotation.h"

#include <stdio.h>

#include "node/cli/operator.h"
#include "node/cli/operator_table.h"
#include "node/outbound/json_members.h"

static long long total_of(const json_t *stored, const char *member)
{
    long long total = 0;
    for (size_t i = 0; i < json_array_size(stored); i++) {
        total += json_integer_value(json_object_get(json_array_get(stored, i), member));
    }
    return total;
}

static bool has_state(const json_t *nodes, const char *state)
{
    for (size_t i = 0; i < json_array_size(nodes); i++) {
        if (strcmp(member_string_or_empty(json_array_get(nodes, i), "state"), state) == 0) {
            return true;
        }
    }
    return false;
}

static void print_obstacles(const json_t *nodes, const json_t *stored)
{
    (void)puts("Keep all lines of the secret file.");
    if (has_state(nodes, "silent")) {
        (void)puts("- A node is silent: start it, or remove it if it is permanently lost.");
    }
    if (has_state(nodes, "other_secret")) {
        (void)puts("- The nodes have different first lines: put the new line first on each, and restart it.");
    }
    if (has_state(nodes, "old_signing_key")) {
        (void)puts("- The newest signing key needs an old secret. It is replaced once all nodes have the new one.");
    }
    if (total_of(stored, "pending") > 0) {
        (void)puts("- Pending values need an old secret. They are re-encrypted once all nodes have the same lines.");
    }
}

/* Prints the warning, and the nodes that it is about. */
static void warn_of(const json_t *nodes, const char *flag, const char *warning)
{
    bool is_first = true;
    for (size_t i = 0; i < json_array_size(nodes); i++) {
        const json_t *node = json_array_get(nodes, i);
        if (!json_is_true(json_object_get(node, flag))) {
            continue;
        }
        if (is_first) {
            (void)printf("\nWarning: %s\n", warning);
        }
        is_first = false;
        (void)printf("- %s\n", member_string_or_empty(node, "address"));
    }
}

static void print_report(const json_t *report, bool is_complete)
{
    static const struct column node_columns[] = {
        {"NODE", "address"}, {"STATE", "state"}, {"SECRETS", "secret_ids"}, {0}};
    static const struct column stored_columns[] = {
        {"STORED", "name"}, {"CURRENT", "current"}, {"PENDING", "pending"}, {"UNREADABLE", "unreadable"}, {0}};
    const json_t *nodes = json_object_get(report, "nodes"), *stored = json_object_get(report, "stored");
    listing_print(&(struct listing){.columns = node_columns, .is_uncut = true}, nodes);
    (void)putchar('\n');
    listing_print(&(struct listing){.columns = stored_columns}, stored);
    (void)putchar('\n');
    if (total_of(stored, "unreadable") > 0) {
        (void)puts("No node can open the unreadable values: add their secret as a last line, or set them up again.");
    }
    if (is_complete) {
        (void)puts("Only the first line of the secret file is needed. Any lines after it can be deleted,\n"
                   "which ends the access tokens from before the rotation.");
        warn_of(nodes, "old_data_secret",
                "DIR/secret has an old secret that nothing needs, and its tokens are still accepted.\n"
                "Delete that file on these nodes, and restart them:");
    } else {
        print_obstacles(nodes, stored);
    }
    warn_of(nodes, "old_backup_key",
            "one backup key has encrypted both the old and the new secret, so whoever has that key\n"
            "can read the new secret in the backups. After a theft, replace the backup key and the store's\n"
            "credentials, and then rotate again. The key was not replaced first on these nodes:");
}

int operator_rotation(struct line *line)
{
    struct buf body = {0};
    int status = operator_ask(line, "GET", "/v1/cluster/rotation", BYTES_NONE, &body);
    json_t *report = status == 200 ? json_loadb((const char *)body.ptr, body.len, 0, NULL) : NULL;
    bool is_complete = json_is_true(json_object_get(report, "complete"));
    if (report == NULL) {
        (void)fputs("belfry: the stored secrets cannot be checked, so keep all lines of the secret file\n", stderr);
    } else if (!line->json) {
        print_report(report, is_complete);
        body.len = 0;
    }
    json_decref(report);
    int end = operator_answer(line, status, &body, NULL);
    return end == END_GOOD && !is_complete ? END_FAILED : end;
}
