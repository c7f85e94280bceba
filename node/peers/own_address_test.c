/* Finds the address at which others reach this node from the operator's settings. */
#include "node/peers/own_address.h"

#include <arpa/inet.h>

#include "tests/support/test.h"

/* h1 is this machine, h2 another one. */
static void look_up(const char *host, struct resolved *out)
{
    const char *number = strcmp(host, "h1") == 0 ? "127.0.0.1" : strcmp(host, "h2") == 0 ? "192.0.2.7" : NULL;
    out->len = number != NULL;
    out->list[0].ss_family = AF_INET;
    (void)inet_pton(AF_INET, number == NULL ? "0.0.0.0" : number, &((struct sockaddr_in *)&out->list[0])->sin_addr);
}

static void test_what_is_advertised(void **state)
{
    (void)state;
    static const struct {
        const char *peer_listen, *advertise, *join, *expected; /* expected NULL: some address of this machine */
    } table[] = {
        {"127.0.0.1:9080", "", "", "127.0.0.1:9080"},
        {"0.0.0.0:9080", "h9:1234", "h2:9080,h1:9080", "h9:1234"},
        {"0.0.0.0:9080", "", "h2:9080,h1:9080", "h1:9080"},
        {"0.0.0.0:9080", "", "127.0.0.1:9081,127.0.0.1:9080", "127.0.0.1:9080"},
        {"127.0.0.1:9080", "", "h2:9080,h1:9080", "h1:9080"}, /* as all others write it */
        {"h1:9080", "", "h2:9080", "h1:9080"},
        {"0.0.0.0:9080", "", "h2:9080", NULL},
        {"0.0.0.0:9080", "", "", NULL},
    };
    struct resolver *resolver = resolver_new(look_up);
    for (size_t i = 0; i < ARRAY_LEN(table); i++) {
        struct config config = {0};
        char out[LINK_ADDRESS_BYTES], why[512] = "";
        (void)snprintf(config.peer_listen, sizeof config.peer_listen, "%s", table[i].peer_listen);
        (void)snprintf(config.advertise, sizeof config.advertise, "%s", table[i].advertise);
        (void)snprintf(config.join, sizeof config.join, "%s", table[i].join);
        enum err err = own_address_find(&config, resolver, 9080, 100, out, why, sizeof why);
        if (table[i].expected != NULL) {
            assert_int_equal(err, OK);
            assert_string_equal(out, table[i].expected);
        } else if (err == OK) { /* a machine without any network: the error says what to write */
            assert_non_null(strstr(out, ":9080"));
            assert_null(strstr(out, "0.0.0.0"));
        } else {
            assert_non_null(strstr(why, "set --advertise"));
        }
    }
    resolver_free(resolver);
}

static void test_a_name_is_bound_by_its_number(void **state)
{
    (void)state;
    struct resolver *resolver = resolver_new(look_up);
    struct config config = {.peer_listen = "h1:9080"};
    char out[LINK_ADDRESS_BYTES], why[512] = "";
    assert_int_equal(own_address_bind(&config, resolver, out, why, sizeof why), OK);
    assert_string_equal(out, "127.0.0.1:9080");
    (void)snprintf(config.peer_listen, sizeof config.peer_listen, "h2:9080");
    assert_int_equal(own_address_bind(&config, resolver, out, why, sizeof why), ERR_NOT_FOUND);
    assert_string_equal(why,
                        "--peer-listen: 'h2' is not an address of this machine: use 0.0.0.0:9080, and put the name in "
                        "--advertise");
    resolver_free(resolver);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_what_is_advertised),
        cmocka_unit_test(test_a_name_is_bound_by_its_number),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
