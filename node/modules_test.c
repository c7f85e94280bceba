/* What the list of modules must provide. */
#include "node/modules.h"

#include "actors/facades/facade.h"
#include "node/api/streams/socket_extension.h"
#include "tests/support/test.h"

static void test_each_plain_facade_has_one_service(void **state)
{
    (void)state;
    for (const struct facade *const *facade = facades; *facade != NULL; facade++) {
        unsigned services = 0;
        for (struct module *const *module = node_modules; *module != NULL; module++) {
            services += (*module)->facade == *facade && (*module)->facade_service != NULL;
        }
        assert_int_equal(services, (*facade)->plain);
    }
}

static void test_each_feature_message_of_the_websocket_has_one_handler(void **state)
{
    (void)state;
    for (unsigned type = 0; type < MESSAGE_TYPES; type++) {
        unsigned handlers = 0;
        for (struct module *const *module = node_modules; *module != NULL; module++) {
            handlers += (*module)->socket != NULL && (*module)->socket->handlers[type] != NULL;
        }
        assert_int_equal(handlers, type > MESSAGE_CALL); /* socket.c handles the first ones itself */
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_each_plain_facade_has_one_service),
                                       cmocka_unit_test(test_each_feature_message_of_the_websocket_has_one_handler)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
