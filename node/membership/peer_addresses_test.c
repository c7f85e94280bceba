/* The messages of nodes about third ones, and which of them a node believes. */
#include "actors/window.h"
#include "node/core/identity.h"
#include "node/membership/peer_addresses.h"

#include "node/codec/field.h"
#include "node/membership/members.h"
#include "node/membership/precedence.h"
#include "node/membership/twins.h"
#include "node/partition/partition.h"
#include "node/peers/peers.h"
#include "tests/support/test.h"

enum { JOINS = 1, GAVE_WAY = 4, NEWCOMER = 7 };

/* The body of PEER_ABOUT as it is sent. */
struct about {
    struct fieldset set;
    int64_t about, replica;
    struct bytes address;
};
static const struct field fields[] = {FIELD_INT(1, about, about, 0, INT64_MAX, 0),
                                      FIELD_INT(2, about, replica, 0, INT64_MAX, 0), FIELD_BLOB(3, about, address, 0),
                                      FIELDS_END};

static const struct link_hello other = {
    .node = {{[15] = 9}}, .cluster = {{1}}, .version = WINDOW_VERSION, .software = "1.2.3"};

static struct node *node_new(void)
{
    struct node *node = mem_zalloc(sizeof *node);
    node->clock = clock_system();
    node->log = log_new("/dev/null", LOG_ERROR, node->clock);
    node->cluster_id = other.cluster;
    (void)snprintf(node->config.data, sizeof node->config.data, "/nonexistent");
    node->peers = peers_new(node);
    node->members = members_new(1);
    node->partitions = mem_zalloc(sizeof *node->partitions);
    modules_create(node, (struct module *[]){&links_module, &precedence_module, &twins_module, NULL});
    precedence_open(node);
    return node;
}

static void node_free(struct node *node)
{
    modules_destroy(node);
    members_free(node->members);
    peers_free(node->peers);
    log_free(node->log);
    free(node->partitions);
    free(node);
}

static void tell(struct node *node, int64_t about, const char *address)
{
    struct node_worker *worker = mem_zalloc(sizeof *worker);
    struct about message = {
        .set.has = field_bit(3) - 1, .about = about, .replica = NEWCOMER, .address = bytes_str(address)};
    struct buf body = {0};
    worker->node = node;
    field_pack(&body, fields, &message);
    peer_addresses_on_about(worker, &other, buf_bytes(&body));
    buf_free(&body);
    free(worker);
}

/* A node that hears of a new one dials it. Otherwise it would never learn the new node's version, and never take it
 * in. */
static void test_who_hears_of_a_newcomer_dials_it(void **state)
{
    (void)state;
    struct node *node = node_new();
    char address[LINK_ADDRESS_BYTES];
    assert_false(peers_address(node->peers, NEWCOMER, address));
    tell(node, JOINS, "h6:9080");
    assert_true(peers_address(node->peers, NEWCOMER, address));
    assert_string_equal(address, "h6:9080");
    node_free(node);
}

static void test_who_is_no_member_stops_nobody(void **state)
{
    (void)state;
    struct node *node = node_new();
    tell(node, GAVE_WAY, "h6:9080");
    assert_null(precedence_why(node));
    node_free(node);
}

static void test_who_is_reached_round_a_broken_link_is_known(void **state)
{
    (void)state;
    struct node *node = node_new();
    struct link_hello stranger = other, too_old = other;
    struct id id;
    char release[PEER_RELEASE_BYTES];
    stranger.cluster.b[0]++;
    assert_false(peers_meet_round(node->peers, &stranger));
    too_old.version--;
    assert_false(peers_meet_round(node->peers, &too_old));
    assert_int_equal(peers_version(node->peers, replica_of(other.node), &id, release), 0);
    assert_true(peers_meet_round(node->peers, &other));
    assert_int_equal(peers_version(node->peers, replica_of(other.node), &id, release), WINDOW_VERSION);
    assert_string_equal(release, "1.2.3");
    node_free(node);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_who_hears_of_a_newcomer_dials_it),
                                       cmocka_unit_test(test_who_is_no_member_stops_nobody),
                                       cmocka_unit_test(test_who_is_reached_round_a_broken_link_is_known)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
