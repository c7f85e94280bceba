/* Dispatches the arguments to a command, to its help, or to an error with a suggestion. */
#include "node/cli/command_main.h"

#include <stdio.h>
#include <unistd.h>

#include "node/base/progress_line.h"
#include "node/cli/command_help.h"

/* Ends the line of an error with the command that was probably meant, or else with `fallback`. */
static void suggest(const struct command_index *index, const char *first, const char *second, const char *fallback)
{
    struct buf name = {0};
    command_index_suggest(index, first, second, &name);
    if (name.len > 0) {
        (void)fprintf(stderr, "; did you mean belfry %.*s?\n", (int)name.len, (const char *)name.ptr);
    } else {
        (void)fprintf(stderr, "%s\n", fallback);
    }
    buf_free(&name);
}

static int refer_to_help(const char *name)
{
    (void)fprintf(stderr, "see belfry %s --help\n", name);
    return END_USAGE;
}

/* Refuses a word that the command or noun `name` does not take. */
static int refuse_word(const struct command_index *index, const char *name, const char *word)
{
    const struct command_name *meant = command_index_find(index, name, word);
    if (meant != NULL && meant->verb.len > 0) {
        (void)fprintf(stderr, "belfry: write the options after the whole command: belfry %s [OPTION]...\n",
                      meant->text);
    } else if (command_index_has_verbs(index, name)) {
        (void)fprintf(stderr, "belfry: unknown command '%s %s'", name, word);
        suggest(index, name, word, "");
    } else {
        (void)fprintf(stderr, "belfry: %s: unexpected argument '%s'\n", name, word);
    }
    return refer_to_help(name);
}

static int run(const struct command_index *index, const struct command *command, const struct command_set *set,
               char **argv)
{
    struct line line = {.command = command};
    const char *extra = NULL;
    switch (command_parse(&line, argv, &extra)) {
    case COMMAND_HELP: command_help_details(index, command); return END_GOOD;
    case COMMAND_EXTRA_WORD: return refuse_word(index, command->name, extra);
    case COMMAND_INVALID: return refer_to_help(command->name);
    case COMMAND_VALID: break;
    }
    if (isatty(STDERR_FILENO) != 0) {
        progress_line_enable();
    }
    if ((command->options & WITH(URL)) == 0) {
        return command->run(&line);
    }
    int end = set->open(&line);
    if (end == END_GOOD) {
        end = command->run(&line);
    }
    set->close(&line);
    return end;
}

/* belfry help [COMMAND] */
static int help(const struct command_index *index, char **argv)
{
    const struct command_name *name = argv[0] == NULL ? NULL : command_index_find(index, argv[0], argv[1]);
    if (name != NULL && name->command->example != NULL) {
        command_help_details(index, name->command);
    } else if (name != NULL && name->command->summary != NULL) {
        return name->command->main(1, (char *[]){"--help", NULL});
    } else if (argv[0] != NULL && command_index_has_verbs(index, argv[0])) {
        (void)printf("usage: belfry %s COMMAND\n", argv[0]);
        command_help_verbs(index, argv[0]);
    } else {
        command_help_manual(index);
    }
    return END_GOOD;
}

/* For a noun that is not a command by itself, such as "upgrade". */
static int run_noun(const struct command_index *index, char **argv)
{
    if (command_wants_help(argv) || command_wants_all_help(argv)) {
        return help(index, argv);
    }
    if (argv[1] != NULL && argv[1][0] != '-') {
        return refuse_word(index, argv[0], argv[1]);
    }
    (void)fprintf(stderr, "belfry: %s needs a subcommand as its next word\n", argv[0]);
    return refer_to_help(argv[0]);
}

int command_main(const struct command *own, const struct command_set *set, int argc, char **argv)
{
    static struct command_index index;
    if (argc <= 0) {
        (void)fputs("usage: belfry COMMAND; belfry --help lists them\n", stderr);
        return END_USAGE;
    }
    command_index_init(&index, own, set);
    const struct command_name *name = command_index_find(&index, argv[0], argv[1]);
    if (name != NULL) {
        const struct command *command = name->command;
        int words = name->verb.len > 0 ? 2 : 1;
        return command->main != NULL ? command->main(argc - words, argv + words)
                                     : run(&index, command, set, argv + words);
    }
    if (strcmp(argv[0], "help") == 0) {
        return help(&index, argv + 1);
    }
    if (command_wants_help((char *[]){argv[0], NULL})) {
        command_help_overview(&index);
        return END_GOOD;
    }
    if (strcmp(argv[0], "--help-all") == 0) {
        command_help_list(&index);
        return END_GOOD;
    }
    if (command_index_has_verbs(&index, argv[0])) {
        return run_noun(&index, argv);
    }
    (void)fprintf(stderr, "belfry: unknown command '%s'", argv[0]);
    suggest(&index, argv[0], argv[1],
            argv[0][0] == '-' ? "; write the options after the command" : "; belfry --help lists the commands");
    return END_USAGE;
}
