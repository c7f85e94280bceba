/* Settings from flags, environment and file, and the messages for those that are refused. */
#include "node/core/config.h"

#include <sys/stat.h>
#include <unistd.h>

#include "node/crypto/key_file.h"
#include "tests/support/test.h"

enum { WORDS = 16 };

static char path[] = "/tmp/config_test-XXXXXX";

static void write_file(const char *text)
{
    FILE *file = fopen(path, "we");
    assert_non_null(file);
    assert_true(fputs(text, file) >= 0);
    assert_int_equal(fclose(file), 0);
}

/* The text has words between spaces; "@" stands for the file. */
static enum err parse(const char *flags, struct config *config, struct buf *refused)
{
    char copy[512], *argv[WORDS], *rest = NULL;
    int argc = 0;
    refused->len = 0;
    (void)snprintf(copy, sizeof copy, "%s", flags);
    for (char *word = strtok_r(copy, " ", &rest); word != NULL; word = strtok_r(NULL, " ", &rest)) {
        assert_true(argc < WORDS);
        argv[argc++] = strcmp(word, "@") == 0 ? path : word;
    }
    enum err err = config_parse(config, argc, argv, refused);
    buf_add_char(refused, 0);
    return err;
}

static void test_flags_over_environment_over_file(void **state)
{
    (void)state;
    static struct config config;
    struct buf refused = {0};
    write_file("# a node\nworkers = 3\n\nmailbox-limit=5 # few\nlisten = 127.0.0.1:1\nlisten = [::1]:2\nbalance = "
               "round_robin");
    assert_int_equal(setenv("BELFRY_MAILBOX_LIMIT", "6", 1), 0);
    assert_int_equal(setenv("BELFRY_BALANCE", "least_connections", 1), 0);
    assert_int_equal(setenv("BELFRY_ARGON2_PASSES", "2", 1), 0); /* a name with a digit */
    assert_int_equal(parse("--config @ --mailbox-limit 7 --bootstrap", &config, &refused), OK);
    assert_int_equal(config.workers, 3);
    assert_int_equal(config.mailbox_limit, 7);
    assert_string_equal(config.balance, "least_connections");
    assert_int_equal(config.argon2_passes, 2);
    assert_int_equal(config.listen_len, 2);
    assert_string_equal(config.listen[1], "[::1]:2");
    assert_true(config.found);
    assert_int_equal(parse("--config @ --listen 127.0.0.1:3 --mailbox-limit=8", &config, &refused), OK);
    assert_int_equal(config.listen_len, 1);
    assert_int_equal(config.mailbox_limit, 8);
    assert_int_equal(unsetenv("BELFRY_MAILBOX_LIMIT") | unsetenv("BELFRY_BALANCE") | unsetenv("BELFRY_ARGON2_PASSES"),
                     0);
    buf_free(&refused);
}

static void test_all_that_is_refused_is_named_with_its_place(void **state)
{
    (void)state;
    static struct config config;
    struct buf refused = {0};
    char expected[256];
    static const struct {
        const char *line, *says;
    } rows[] = {{"log-level = loud", "log-level: 'loud' is not debug, info, warn or error"},
                {"balance = foo", "balance: 'foo' is not round_robin"},
                {"partitions = 0", "partitions: '0' is not a number from 1 to 256"},
                {"workers = many", "workers: 'many' is not a number from 1 to 64"},
                {"bootstrap = yes", "bootstrap: 'yes' is not true or false"},
                {"listen = 127.0.0.1:99999", "listen: "},
                {"listen = localhost", "listen: "},
                {"listen = h1:80", "listen: 'h1' is a name"},
                {"listen = 127.0.0.1:1,facade=no", "the facades are remindme tasks beanstalkd"},
                {"peer-listen = 10.0.0.1", "peer-listen: '10.0.0.1' has no port"},
                {"join = h1:1,h2", "join: 'h2' has no port"},
                {"public-url = https://a.example/x", "public-url: 'https://a.example/x' is not a URL as browsers"},
                {"public-url = https://A.example", "public-url: "},
                {"public-url = https://a.example:443/", "public-url: "},
                {"public-url = http://a.example:80", "public-url: "},
                {"public-url = https://a.example https://b.example", "public-url: "},
                {"public-url = wss://a.example", "public-url: "},
                {"public-url = https://", "public-url: "},
                {"public-url = *", "public-url: "},
                {"advertise = 0.0.0.0:9080", "advertise: '0.0.0.0:9080' is a listen address"},
                {"cors-origins = https://A.example", "cors-origins: "},
                {"listen = 127.0.0.1:9080", "listen: 127.0.0.1:9080 is taken by --peer-listen 127.0.0.1:9080"},
                {"backup-every-s = 60", "backup-every-s: needs --backup-dir"},
                {"backup-increment-s = 5", "backup-increment-s: needs --backup-dir"},
                {"verify-backups = 1", "verify-backups: needs --backup-dir"},
                {"backup-dir = /tmp", "backup-dir: needs --backup-key-file"},
                {"heartbeat-ms = 150", "heartbeat-ms: 150 is more than half of --election-timeout-ms, 200"},
                {"log_level = info", "'log_level' is not a setting"},
                {"workers 3", "'workers 3' is not 'name = value'"}};
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        char text[256];
        (void)snprintf(text, sizeof text, "# first\n%s\n", rows[i].line);
        write_file(text);
        assert_int_equal(parse("--config @", &config, &refused), ERR_BAD_REQUEST);
        (void)snprintf(expected, sizeof expected, "%s:2: ", path);
        assert_memory_equal(refused.ptr, expected, strlen(expected));
        assert_non_null(strstr((const char *)refused.ptr, rows[i].says));
        assert_ptr_equal(strchr((const char *)refused.ptr, '\n'), refused.ptr + refused.len - 2); /* one line */
    }
    write_file("workers = x\npartitions = x\n");
    assert_int_equal(setenv("BELFRY_LOG_LEVEL", "loud", 1), 0);
    assert_int_equal(parse("--config @ --balance foo --nothing --workers", &config, &refused), ERR_BAD_REQUEST);
    assert_int_equal(unsetenv("BELFRY_LOG_LEVEL"), 0);
    static const char *const all[] = {":1: workers: ",
                                      ":2: partitions: ",
                                      "BELFRY_LOG_LEVEL: 'loud'",
                                      "--balance: 'foo'",
                                      "'--nothing' is not a setting",
                                      "'--workers' needs a value"};
    for (size_t i = 0; i < ARRAY_LEN(all); i++) {
        assert_non_null(strstr((const char *)refused.ptr, all[i]));
    }
    assert_int_equal(parse("--listen 127.0.0.1:1 --listen 0.0.0.0:1,facade=tasks", &config, &refused), ERR_BAD_REQUEST);
    assert_non_null(strstr((const char *)refused.ptr, "--listen: 0.0.0.0:1 is taken by --listen 127.0.0.1:1"));
    assert_int_equal(
        parse("--listen 127.0.0.1:1 --listen [::]:1 --listen 127.0.0.1:0 --listen 127.0.0.1:0", &config, &refused), OK);
    assert_int_equal(parse("--config /nowhere/x", &config, &refused), ERR_BAD_REQUEST);
    assert_non_null(strstr((const char *)refused.ptr, "--config: '/nowhere/x' cannot be used: there is no such file"));
    buf_free(&refused);
}

static void test_addresses_that_do_not_fit_together(void **state)
{
    (void)state;
    static struct config config;
    struct buf refused = {0};
    static const struct {
        const char *flags, *says;
    } rows[] = {{"--listen 127.0.0.1:1 --listen 127.0.0.1:1", "127.0.0.1:1 is taken by --listen"},
                {"--listen 127.0.0.1:1,host=a --listen 127.0.0.1:1,host=A", "is taken by --listen"},
                {"--listen 127.0.0.1:1,host=a --listen 0.0.0.0:1,host=b", "is taken by --listen"},
                {"--listen 127.0.0.1:1,host=a --listen 127.0.0.1:1,facade=beanstalkd", "is taken by --listen"},
                {"--listen 127.0.0.1:1 --admin-listen 127.0.0.1:1", "--admin-listen: 127.0.0.1:1 is taken by --listen"},
                {"--admin-listen 127.0.0.1:1,facade=tasks", "--admin-listen: only limits= and tls=off can follow"},
                {"--listen 127.0.0.1:1,host=a,facade=beanstalkd", "it needs a port of its own"},
                {"--listen 127.0.0.1:1,host=a:80", "host= needs a host name"},
                {"--listen 127.0.0.1:1,redirect", "redirect needs --public-url"},
                {"--listen 127.0.0.1:1,cert=/a", "cert= needs host="},
                {"--listen 127.0.0.1:1,host=a,key=/a", "key= needs cert="},
                {"--listen 127.0.0.1:1,host=a,cert=/a", "cert= needs --tls-cert-file"},
                {"--listen 127.0.0.1:1,host=a,cert=/a,tls=off", "cert= cannot be combined with tls=off"},
                {"--tls-cert-file /c --listen 127.0.0.1:1,host=a --listen 127.0.0.1:1,tls=off",
                 "all hosts on a port must use TLS"},
                {"--tls-cert-file /c --listen 127.0.0.1:1,host=a,cert=/a --listen 127.0.0.1:2,host=a",
                 "a has two certificates"}};
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        assert_int_equal(parse(rows[i].flags, &config, &refused), ERR_BAD_REQUEST);
        assert_non_null(strstr((const char *)refused.ptr, rows[i].says));
    }
    assert_int_equal(
        parse("--tls-cert-file /c --listen 127.0.0.1:1,host=a,cert=/a --listen 127.0.0.1:1,host=b,redirect "
              "--listen 127.0.0.1:1 --listen 127.0.0.1:2,host=a,cert=/a --public-url https://b.example/",
              &config, &refused),
        OK);
    assert_int_equal(config_listen_first(&config, 2), 0);
    assert_int_equal(config_listen_first(&config, 3), 3);
    buf_free(&refused);
}

static void test_what_changes_at_once_and_what_needs_a_restart(void **state)
{
    (void)state;
    static struct config in_force, fresh;
    struct buf refused = {0}, changed = {0}, fixed = {0};
    write_file("log-level = info\nlisten = 127.0.0.1:1\nlisten = 127.0.0.1:2\ncors-origins = https://a.example\n");
    assert_int_equal(parse("--config @", &in_force, &refused), OK);
    assert_int_equal(parse("--config @", &fresh, &refused), OK);
    assert_false(config_change(&in_force, &fresh, &changed, &fixed));
    assert_int_equal(changed.len + fixed.len, 0);
    write_file("# moved by a line\nlog-level = warn\nlisten = 127.0.0.1:1\ncors-origins = *\npartitions = 3\n");
    assert_int_equal(parse("--config @", &fresh, &refused), OK);
    assert_true(config_change(&in_force, &fresh, &changed, &fixed));
    assert_true(bytes_is(buf_bytes(&changed), "log-level, cors-origins"));
    assert_true(bytes_is(buf_bytes(&fixed), "listen, partitions"));
    assert_string_equal(in_force.log_level, "warn");
    assert_int_equal(in_force.partitions, 16);
    assert_int_equal(in_force.listen_len, 2);
    buf_free(&refused);
    buf_free(&changed);
    buf_free(&fixed);
}

static void test_who_may_read_a_secret(void **state)
{
    (void)state;
    uint8_t key[KEY_FILE_BYTES];
    char why[128];
    assert_int_equal(unlink(path), 0);
    assert_int_equal(key_file_create(path), OK);
    assert_int_equal(key_file_read(path, key), OK);
    assert_int_equal(chmod(path, 0644), 0);
    assert_int_equal(key_file_read(path, key), ERR_FORBIDDEN);
    key_file_explain(path, ERR_FORBIDDEN, why, sizeof why);
    assert_non_null(strstr(why, "0644"));
    assert_int_equal(chmod(path, 0640), 0);
    assert_int_equal(key_file_read(path, key), geteuid() == 0 ? OK : ERR_FORBIDDEN);
    if (geteuid() == 0) { /* a file of root's, which its group reads: services get their secrets that way */
        assert_int_equal(chown(path, 0, 12345) | setegid(12345) | seteuid(12345), 0);
        assert_int_equal(key_file_read(path, key), OK);
        assert_int_equal(seteuid(0) | setegid(0) | chmod(path, 0644) | setegid(12345) | seteuid(12345), 0);
        assert_int_equal(key_file_read(path, key), ERR_FORBIDDEN);
        assert_int_equal(seteuid(0) | setegid(0), 0);
    }
}

static int open_file(void **state)
{
    (void)state;
    int fd = mkstemp(path);
    return fd < 0 ? -1 : close(fd);
}

static int remove_file(void **state)
{
    (void)state;
    return unlink(path);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_flags_over_environment_over_file),
        cmocka_unit_test(test_all_that_is_refused_is_named_with_its_place),
        cmocka_unit_test(test_addresses_that_do_not_fit_together),
        cmocka_unit_test(test_what_changes_at_once_and_what_needs_a_restart),
        cmocka_unit_test(test_who_may_read_a_secret),
    };
    return cmocka_run_group_tests(tests, open_file, remove_file);
}
