/* Formats the tables of commands as help texts. */
#include "node/cli/command_help.h"

#include <stdio.h>
#include <sys/param.h>

enum { OVERVIEW_INDENT = 14, LIST_INDENT = 40 };

#define CONNECTION_OPTIONS (WITH(DATA) | WITH(URL) | WITH(TOKEN_FILE) | WITH(CA_FILE) | WITH(FORM))

static const char usage[] = "usage: belfry COMMAND\n";
static const char footer[] =
    "\nCommands reach the node of --url URL, --data DIR, ./belfry-data or /etc/belfry/belfry.conf.\n"
    "Exit status: 0 success, 1 rejected or not found, 2 usage error, 3 node unreachable, 4 not signed in.\n"
    "belfry COMMAND --help shows its subcommands, options and an example.";

/* Prints the second column of a line that has `len` characters so far. */
static void print_column(int len, int indent, const char *prefix, const char *text)
{
    (void)printf("%*s%s%s\n", MAX(indent - len, 2), "", prefix, text);
}

/* ---- the overview ---- */

static bool is_first_of_noun(const struct command_index *index, const struct command_name *name)
{
    const struct command_name *first = index->names;
    while (!bytes_eq(first->noun, name->noun)) {
        first++;
    }
    return first == name;
}

/* Ends a group with the names of its less common commands. */
static void flush_others(struct buf *others)
{
    if (others->len > 0) {
        (void)printf("  Also: %.*s\n", (int)others->len, (const char *)others->ptr);
    }
    others->len = 0;
}

void command_help_overview(const struct command_index *index)
{
    struct buf others = {0};
    (void)puts(usage);
    for (const struct command_name *name = index->names; name < index->names + index->len; name++) {
        const struct command *command = name->command;
        if (command->summary == NULL || command->is_hidden || !is_first_of_noun(index, name)) {
            continue;
        }
        if (command->heading != NULL) {
            flush_others(&others);
            (void)printf("\n%s:\n", command->heading);
        }
        if (command->is_common || command->overview != NULL) {
            int len = printf("  %.*s", (int)name->noun.len, (const char *)name->noun.ptr);
            print_column(len, OVERVIEW_INDENT, "", command->overview != NULL ? command->overview : command->summary);
        } else {
            buf_add_str(&others, others.len > 0 ? ", " : "");
            buf_add_bytes(&others, name->noun);
        }
    }
    flush_others(&others);
    buf_free(&others);
    (void)printf("%s belfry --help-all lists all.\n", footer);
}

/* ---- lists ---- */

static void print_line(const struct command_name *name)
{
    const struct command *command = name->command;
    int len = printf("  %s%s%s", name->text, command->words[0] == 0 ? "" : " ", command->words);
    print_column(len, LIST_INDENT, name->is_alias ? "same as belfry " : "",
                 name->is_alias ? command->name : command->summary);
}

void command_help_list(const struct command_index *index)
{
    bool is_in_aliases = false;
    (void)puts(usage);
    for (const struct command_name *name = index->names; name < index->names + index->len; name++) {
        const char *heading = name->is_alias ? "Aliases" : name->command->heading;
        if (heading != NULL && !is_in_aliases) {
            (void)printf("\n%s:\n", heading);
        }
        is_in_aliases = name->is_alias;
        if (name->command->summary != NULL) {
            print_line(name);
        }
    }
    (void)printf("%s belfry help shows them for all.\n", footer);
}

void command_help_verbs(const struct command_index *index, const char *noun)
{
    const char *heading = "\ncommands:\n";
    for (const struct command_name *name = index->names; name < index->names + index->len; name++) {
        if (name->verb.len > 0 && bytes_is(name->noun, noun) && name->command->summary != NULL) {
            (void)fputs(heading, stdout);
            heading = "";
            print_line(name);
        }
    }
}

/* ---- details ---- */

static void print_command(const struct command_index *index, const struct command *command, uint64_t options)
{
    (void)printf("usage: belfry %s%s%s%s\n", command->name, command->words[0] == 0 ? "" : " ", command->words,
                 command->options == 0 ? "" : " [OPTION]...");
    (void)printf("  %s%s\n", command->summary, command->more == NULL ? "" : ".");
    if (command->more != NULL) {
        (void)printf("  %s\n", command->more);
    }
    for (const struct command_name *name = index->names; name < index->names + index->len; name++) {
        if (name->is_alias && name->command == command) {
            (void)printf("  Alias: %s\n", name->text);
        }
    }
    (void)fputs(options == 0 ? "" : "\noptions:\n", stdout);
    command_print_options(options);
    (void)printf("\nexample:\n  belfry %s\n", command->example);
}

void command_help_details(const struct command_index *index, const struct command *command)
{
    if (command->summary == NULL) {
        (void)printf("belfry %s is internal: a node starts it\n", command->name);
        return;
    }
    print_command(index, command, command->options);
    command_help_verbs(index, command->name);
}

void command_help_manual(const struct command_index *index)
{
    command_help_list(index);
    (void)puts("\nOptions of the commands that connect to a node:");
    command_print_options(CONNECTION_OPTIONS);
    for (const struct command_name *name = index->names; name < index->names + index->len; name++) {
        if (!name->is_alias && name->command->example != NULL) {
            (void)putchar('\n');
            print_command(index, name->command, name->command->options & ~CONNECTION_OPTIONS);
        }
    }
}
