#include "node/cli/command.h"

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

/* value: what follows the name; NULL: nothing, it is a switch. setting: the variable of the environment that stands in
 * for it. */
static const struct {
    const char *name, *value, *setting, *text;
} options[OPTIONS] = {
    [OPTION_DATA] = {"--data", "DIR", "BELFRY_DATA", "connect to the local node that uses this data directory"},
    [OPTION_URL] = {"--url", "URL", "BELFRY_URL",
                    "connect to a remote node, https://name; sign in with belfry login first"},
    [OPTION_TOKEN_FILE] = {"--token-file", "FILE", "BELFRY_TOKEN_FILE",
                           "where belfry login stores its token; default: ~/.config/belfry/login"},
    [OPTION_CA_FILE] = {"--ca-file", "FILE", "BELFRY_CA_FILE",
                        "CA certificates (PEM) to verify the node with; default: the system's"},
    [OPTION_FORM] = {"-o", "table|json", NULL, "output format"},
    [OPTION_YES] = {"--yes", NULL, NULL, "skip the confirmation prompt, which appears only on a terminal"},
    [OPTION_ALL] = {"--all", NULL, NULL, "all nodes, one at a time"},
    [OPTION_OFF] = {"--off", NULL, NULL, "stop draining"},
    [OPTION_REVOKE] = {"--revoke", NULL, NULL, "revoke the role"},
    [OPTION_SAME_NAMES] = {"--same-names", NULL, NULL, "match users to local accounts by username"},
    [OPTION_LIMIT] = {"--limit", "N", NULL, "maximum number of lines"},
    [OPTION_SINCE] = {"--since", "TIME", NULL, "a date, or how long ago: 90s, 15m, 1h, 7d"},
    [OPTION_UNTIL] = {"--until", "TIME", NULL, "same format as --since"},
    [OPTION_LEVEL] = {"--level", "LEVEL", NULL, "minimum level: info, warn or error"},
    [OPTION_FOLLOW] = {"--follow", NULL, NULL, "keep printing new lines, newest last"},
    [OPTION_FROM] = {"--from", "ID", NULL, "start at this message"},
    [OPTION_MAX] = {"--max", "N", NULL, "maximum number of messages"},
    [OPTION_UNIQUE_ID] = {"--unique-id", "ID", NULL, "store nothing while a message with this id is unfinished"},
    [OPTION_FAIL] = {"--fail", "REASON", NULL, "make the messages dead letters, and do not acknowledge them"},
    [OPTION_RELEASE] = {"--release", "MS", NULL, "return the messages after this delay, without using an attempt"},
    [OPTION_ERASE] = {"--erase", NULL, NULL, "erase all messages, delayed ones and dead letters too"},
    [OPTION_SIGNING] = {"--signing", NULL, NULL,
                        "also create an access key id and a secret access key, for SQS clients"},
    [OPTION_PRUNE] = {"--prune", NULL, NULL, "delete previously imported records that are no longer in the file"},
    [OPTION_PRUNE_MISSING] = {"--prune-missing", NULL, NULL, "as --prune, but also where the file lacks a whole table"},
    [OPTION_KEY_FILE] = {"--key-file", "KEY", NULL, "the backup's encryption key, created by belfry secret"},
    [OPTION_INVARIANTS] = {"--invariants", NULL, NULL,
                           "also check that the rows of a data directory agree with each other"},
    [OPTION_WITH_LOG] = {"--with-log", "DIR", NULL,
                         "also replay later writes from the log in the source node's data directory"},
    [OPTION_PARTIAL] = {"--partial", NULL, NULL, "leave out the partitions that no reachable node holds"},
    [OPTION_FILL_FROM] = {"--fill-from", "FILE", NULL,
                          "an older backup, or its place, with the partitions that a partial backup lacks"},
    [OPTION_CLUSTER] = {"--cluster", "ID", NULL, "only backups of this cluster; belfry backups list shows the ids"},
    [OPTION_ACCEPT_LOSS] = {"--accept-loss", NULL, NULL, "go on although acknowledged writes may be lost"},
    [OPTION_S3_ENDPOINT] = {"--s3-endpoint", "URL", NULL, "S3 endpoint; also AWS_ENDPOINT_URL; default: AWS"},
    [OPTION_S3_REGION] = {"--s3-region", "NAME", NULL, "S3 region; also AWS_REGION; default: us-east-1"},
    [OPTION_S3_CREDENTIALS] = {"--s3-credentials-file", "FILE", NULL,
                               "has aws_access_key_id and aws_secret_access_key; default: the environment"},
    [OPTION_S3_ADDRESSING] = {"--s3-addressing", "STYLE", NULL,
                              "where URLs name the bucket: auto (default), path or virtual"},
    [OPTION_NODES] = {"--nodes", "N", NULL, "1 to 9; default: as many as the directory has, or 3"},
    [OPTION_LOCAL_DATA] = {"--data", "DIR", NULL, "directory for the nodes' data and logs; default: ./belfry-local"},
    [OPTION_PORT] = {"--port", "PORT", NULL,
                     "HTTP port of the first node, then counting up; peer ports are 1000 higher; default: 8080"},
    [OPTION_SQS_PORT] = {"--sqs-port", "PORT", NULL, "also serve the SQS API, on this port and the following ones"},
    [OPTION_DETACH] = {"--detach", NULL, NULL, "exit when the nodes are ready, and leave them running"},
    [OPTION_URLS] = {"--url", "URL[,URL]...", NULL, "the nodes to load; the connections are spread over them"},
    [OPTION_SECONDS] = {"--seconds", "N", NULL, "duration of the load; default: 10"},
    [OPTION_CONNECTIONS] = {"--connections", "N", NULL, "connections, each with one request in flight; default: 64"},
    [OPTION_RATE] = {"--rate", "N", NULL, "operations per second; default: as many as the nodes complete"},
    [OPTION_THREADS] = {"--threads", "N", NULL, "client threads; default: half of this machine's cores"},
    [OPTION_INVITATION] = {"--invitation", "CODE", NULL, "a sign-up invitation with 16 uses, for --signup invite"},
    [OPTION_FOLLOW_HINTS] = {"--follow-hints", NULL, NULL,
                             "move each connection to the leader that its responses name, if /v1/nodes lists it"},
    [OPTION_AB] = {"--ab", NULL, NULL,
                   "print a shell command that runs the load with ab, and then removes its account"},
};

#define COMMON (WITH(DATA) | WITH(URL) | WITH(TOKEN_FILE) | WITH(CA_FILE) | WITH(FORM))

/* ---- help ---- */

/* Lists the commands whose name begins so. */
static void print_list(const struct command *command, const char *name)
{
    for (; command->name != NULL; command++) {
        if (command->heading != NULL && name[0] == 0) {
            (void)printf("\n%s:\n", command->heading);
        }
        if (command->summary != NULL && strncmp(command->name, name, strlen(name)) == 0) {
            int len = printf("  %s%s%s", command->name, command->words[0] == 0 ? "" : " ", command->words);
            (void)printf("%*s%s\n", len < 38 ? 40 - len : 2, "", command->summary);
        }
    }
}

static void print_commands(const struct command *own, const struct command_set *set)
{
    (void)puts(
        "usage: belfry COMMAND\n\n"
        "belfry serve runs a node, with its console at http://localhost:8080/. Other commands connect to a local node "
        "by\n"
        "its data directory (--data DIR, default ./belfry-data), or to a remote node by its address (--url URL).\n");
    print_list(own, "");
    print_list(set->commands, "");
    (void)puts("\n"
               "belfry COMMAND --help shows details and an example; belfry help shows them for all commands.\n"
               "Exit status: 0 success, 1 rejected or not found, 2 usage error, 3 node unreachable, 4 not signed in.");
}

static void print_options(uint64_t which)
{
    for (unsigned i = 0; i < OPTIONS; i++) {
        if ((which >> i & 1) != 0) {
            const char *value = options[i].value == NULL ? "" : options[i].value, *setting = options[i].setting;
            int len = printf("  %s%s%s", options[i].name, value[0] == 0 ? "" : " ", value);
            (void)printf("%*s%s%s%s\n", len < 22 ? 24 - len : 2, "", options[i].text, setting == NULL ? "" : "; also ",
                         setting == NULL ? "" : setting);
        }
    }
}

static void print_command(const struct command *command, uint64_t shown)
{
    shown &= command->options;
    (void)printf("usage: belfry %s%s%s%s\n", command->name, command->words[0] == 0 ? "" : " ", command->words,
                 command->options == 0 ? "" : " [OPTION]...");
    (void)printf("  %s%s\n", command->summary, command->more == NULL ? "" : ".");
    if (command->more != NULL) {
        (void)printf("  %s\n", command->more);
    }
    (void)fputs(shown == 0 ? "" : "\noptions:\n", stdout);
    print_options(shown);
    (void)printf("\nexample:\n  belfry %s\n", command->example);
}

/* All at once, for the manual page. The options that most commands have are explained once. */
static void print_everything(const struct command *command)
{
    (void)puts("\nOptions of the commands that connect to a node:");
    print_options(COMMON);
    for (; command->name != NULL; command++) {
        (void)putchar('\n');
        print_command(command, ~COMMON);
    }
}

/* ---- the line ---- */

static bool is_help(const char *text)
{
    return strcmp(text, "--help") == 0 || strcmp(text, "-h") == 0;
}

bool command_wants_help(char **argv)
{
    while (*argv != NULL && !is_help(*argv)) {
        argv++;
    }
    return *argv != NULL;
}

/* How many words the command needs, and how many it takes: with dots behind the last one, as many as there is room. */
static void count_words(const char *words, unsigned *out_least, unsigned *out_most)
{
    bool more = strstr(words, "...") != NULL;
    *out_least = *out_most = 0;
    for (bool begins = true; *words != 0; begins = *words++ == ' ') {
        *out_most += begins;
        *out_least += begins && *words != '[';
    }
    *out_most = more ? COMMAND_WORDS : *out_most;
}

/* Reads the option at argv[*at], and its value. Returns false, and says why, if it is none of the command's. */
static bool read_option(struct line *line, char **argv, int *at)
{
    const char *text = argv[*at], *equals = strchr(text, '=');
    size_t len = equals == NULL ? strlen(text) : (size_t)(equals - text);
    unsigned i = 0;
    while (i < OPTIONS && ((line->command->options >> i & 1) == 0 || !bytes_is(bytes_of(text, len), options[i].name))) {
        i++;
    }
    if (i == OPTIONS) {
        (void)fprintf(stderr, "belfry: %s has no option %.*s\n", line->command->name, (int)len, text);
        return false;
    }
    line->options[i] = options[i].value == NULL ? "" : equals != NULL ? equals + 1 : argv[++*at];
    if (line->options[i] == NULL || (equals != NULL && options[i].value == NULL)) {
        (void)fprintf(stderr, "belfry: %s %s\n", options[i].name, equals == NULL ? "needs a value" : "takes no value");
        return false;
    }
    return true;
}

static bool is_number(const char *text)
{
    return text == NULL || (text[0] != 0 && strspn(text, "0123456789") == strlen(text));
}

static bool check_values(struct line *line)
{
    const char *form = line->options[OPTION_FORM];
    line->json = form != NULL && strcmp(form, "json") == 0;
    if (form != NULL && !line->json && strcmp(form, "table") != 0) {
        (void)fprintf(stderr, "belfry: -o must be table or json, not '%s'\n", form);
        return false;
    }
    if (!is_number(line->options[OPTION_LIMIT]) || !is_number(line->options[OPTION_MAX])) {
        (void)fputs("belfry: --limit and --max need a number\n", stderr);
        return false;
    }
    if (!is_number(line->options[OPTION_RELEASE])) {
        (void)fputs("belfry: --release needs a number of milliseconds\n", stderr);
        return false;
    }
    return true;
}

/* Whether there are commands like "accounts show" to the command "accounts". */
static bool has_others(const struct command *table, const char *name)
{
    size_t len = strlen(name);
    while (table->name != NULL && !(strncmp(table->name, name, len) == 0 && table->name[len] == ' ')) {
        table++;
    }
    return table->name != NULL;
}

/* Reads the arguments behind the command's name. */
static bool read_line(struct line *line, const struct command *table, char **argv)
{
    unsigned least, most;
    count_words(line->command->words, &least, &most);
    bool only_words = false; /* behind -- */
    for (int at = 0; argv[at] != NULL; at++) {
        if (!only_words && strcmp(argv[at], "--") == 0) {
            only_words = true;
        } else if (!only_words && argv[at][0] == '-' && argv[at][1] != 0) {
            if (!read_option(line, argv, &at)) {
                return false;
            }
        } else if (line->words_len == most) {
            bool other = most == 0 && has_others(table, line->command->name);
            (void)fprintf(stderr,
                          other ? "belfry: unknown command '%s %s'\n" : "belfry: %s: unexpected argument '%s'\n",
                          line->command->name, argv[at]);
            return false;
        } else {
            line->words[line->words_len++] = argv[at];
        }
    }
    if (line->words_len < least) {
        (void)fprintf(stderr, "belfry: %s needs %s\n", line->command->name, line->command->words);
        return false;
    }
    return check_values(line);
}

static void take_environment(struct line *line)
{
    bool here = line->options[OPTION_DATA] != NULL;
    for (unsigned i = 0; i < OPTIONS; i++) {
        if (line->options[i] == NULL && options[i].setting != NULL && !(i == OPTION_URL && here)) {
            const char *value = getenv(options[i].setting);
            line->options[i] = value != NULL && value[0] != 0 ? value : NULL;
        }
    }
}

static int run(const struct command *command, const struct command_set *set, char **argv)
{
    struct line line = {.command = command};
    if (command_wants_help(argv)) {
        char group[64];
        (void)snprintf(group, sizeof group, "%s ", command->name);
        print_command(command, ~UINT64_C(0));
        (void)putchar('\n');
        print_list(set->commands, group);
        return END_GOOD;
    }
    if (!read_line(&line, set->commands, argv)) {
        (void)fprintf(stderr, "see belfry %s --help\n", command->name);
        return END_USAGE;
    }
    take_environment(&line);
    if ((command->options & WITH(URL)) == 0) {
        return command->run(&line);
    }
    int end = set->open(&line);
    end = end == END_GOOD ? command->run(&line) : end;
    set->close(&line);
    return end;
}

/* The command whose name has most words in common with the arguments. */
static const struct command *find(const struct command *table, int argc, char **argv, int *out_words)
{
    const struct command *found = NULL;
    for (; table->name != NULL; table++) {
        const char *space = strchr(table->name, ' ');
        size_t first = space == NULL ? strlen(table->name) : (size_t)(space - table->name);
        bool same = argc > 0 && strlen(argv[0]) == first && memcmp(argv[0], table->name, first) == 0;
        if (same && (space == NULL ? found == NULL : argc > 1 && strcmp(argv[1], space + 1) == 0)) {
            found = table;
            *out_words = space == NULL ? 1 : 2;
        }
    }
    return found;
}

int command_main(const struct command *own, const struct command_set *set, int argc, char **argv)
{
    int words = 0;
    const struct command *command = find(own, argc, argv, &words);
    command = command == NULL ? find(set->commands, argc, argv, &words) : command;
    if (command != NULL && command->main != NULL) {
        return command->main(argc - words, argv + words);
    }
    if (command != NULL) {
        return run(command, set, argv + words);
    }
    if (argc > 0 && (is_help(argv[0]) || strcmp(argv[0], "help") == 0)) {
        print_commands(own, set);
        if (!is_help(argv[0])) {
            print_everything(set->commands);
        }
        return END_GOOD;
    }
    if (argc == 0) {
        (void)fputs("usage: belfry COMMAND; belfry --help lists them\n", stderr);
    } else {
        (void)fprintf(stderr, "belfry: unknown command '%s'; belfry --help lists the commands\n", argv[0]);
    }
    return END_USAGE;
}
