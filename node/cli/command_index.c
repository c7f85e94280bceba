/* Finds a command by its exact name, or the nearest one for a suggestion. */
#include "node/cli/command_index.h"

#include "node/base/typo.h"

/* What to suggest for words that no table of commands lists. */
static const struct {
    const char *guess, *noun;
} synonyms[] = {{"start", "serve"},           {"run", "serve"},        {"users", "accounts"}, {"queues", "topics"},
                {"communities", "spaces"},    {"cluster", "nodes"},    {"help", "help"},      {"--help", "--help"},
                {"--help-all", "--help-all"}, {"--version", "version"}};

static void add(struct command_index *index, const char *text, const struct command *command, bool is_alias)
{
    CHECK(index->len < COMMAND_NAMES_MAX && command->name != NULL);
    struct bytes verb = bytes_str(text), noun = bytes_cut(&verb, ' ');
    index->names[index->len++] = (struct command_name){text, noun, verb, command, is_alias};
}

void command_index_init(struct command_index *index, const struct command *own, const struct command_set *set)
{
    index->len = 0;
    for (const struct command *command = own; command->name != NULL; command++) {
        add(index, command->name, command, false);
    }
    for (const struct command *command = set->commands; command->name != NULL; command++) {
        add(index, command->name, command, false);
    }
    for (const struct command_alias *alias = set->aliases; alias->name != NULL; alias++) {
        const struct command *command = set->commands;
        while (command->name != NULL && strcmp(command->name, alias->command) != 0) {
            command++;
        }
        add(index, alias->name, command, true);
    }
}

const struct command_name *command_index_find(const struct command_index *index, const char *first, const char *second)
{
    const struct command_name *found = NULL;
    for (size_t i = 0; i < index->len; i++) {
        const struct command_name *name = &index->names[i];
        if (!bytes_is(name->noun, first)) {
            continue;
        }
        if (name->verb.len == 0) {
            found = name;
        } else if (second != NULL && bytes_is(name->verb, second)) {
            return name;
        }
    }
    return found;
}

bool command_index_has_verbs(const struct command_index *index, const char *noun)
{
    for (size_t i = 0; i < index->len; i++) {
        const struct command_name *name = &index->names[i];
        if (!name->is_alias && name->verb.len > 0 && bytes_is(name->noun, noun)) {
            return true;
        }
    }
    return false;
}

/* ---- suggestions ---- */

static struct bytes nearest_noun(const struct command_index *index, struct bytes word)
{
    struct typo typo = {.typed = word};
    for (size_t i = 0; i < index->len; i++) {
        const struct command *command = index->names[i].command;
        if (command->summary != NULL && !command->is_hidden) {
            (void)typo_consider(&typo, index->names[i].noun);
        }
    }
    struct bytes noun = typo.nearest;
    for (size_t i = 0; i < ARRAY_LEN(synonyms); i++) {
        if (typo_consider(&typo, bytes_str(synonyms[i].guess))) {
            noun = bytes_str(synonyms[i].noun);
        }
    }
    return noun;
}

/* Returns the full name of the noun's command with the nearest verb, or NULL. */
static const char *nearest_verb(const struct command_index *index, struct bytes noun, struct bytes word)
{
    struct typo typo = {.typed = word};
    const char *found = NULL;
    for (size_t i = 0; i < index->len; i++) {
        if (bytes_eq(index->names[i].noun, noun) && typo_consider(&typo, index->names[i].verb)) {
            found = index->names[i].text;
        }
    }
    return found;
}

/* Returns the full name of the only command with this verb, or NULL. */
static const char *only_with_verb(const struct command_index *index, struct bytes word)
{
    const char *found = NULL;
    size_t count = 0;
    for (size_t i = 0; i < index->len; i++) {
        if (bytes_eq(index->names[i].verb, word)) {
            found = index->names[i].text;
            count++;
        }
    }
    return count == 1 ? found : NULL;
}

void command_index_suggest(const struct command_index *index, const char *first, const char *second, struct buf *out)
{
    struct bytes word = bytes_str(first), next = bytes_str(second == NULL ? "" : second);
    struct bytes noun = nearest_noun(index, word);
    const char *name = nearest_verb(index, noun, next);
    if (noun.len == 0) { /* "create topic", or "publish" alone */
        name = nearest_verb(index, nearest_noun(index, next), word);
        if (name == NULL) {
            name = only_with_verb(index, word);
        }
    }
    if (name != NULL) {
        buf_add_str(out, name);
    } else if (!bytes_eq(noun, word)) {
        buf_add_bytes(out, noun);
    }
}
