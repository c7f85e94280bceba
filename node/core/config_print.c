/* Prints and lists the settings. */
#include "node/core/config.h"

#include <stdio.h>

#include "node/core/config_inner.h"
#include "node/core/config_list.h"
#include "node/core/config_text.h"

static void print_text(const struct flag *flag, const char *value, struct buf *out)
{
    buf_printf(out, "%s = ", flag->name);
    config_value_write(bytes_str(value), config_flag_is_label(flag), out);
    buf_add_char(out, '\n');
}

void config_print(const struct config *config, struct buf *out)
{
    for (size_t i = 0; i < config_flags_len; i++) {
        if (i > 0 && config_flags[i - 1].successor != NULL) {
            continue; /* printed under its released name, which scripts and older releases read */
        }
        const void *value = (const char *)config + config_flags[i].offset;
        if (config_flags[i].type == FLAG_NUMBER) {
            buf_printf(out, "%s = %lld\n", config_flags[i].name, (long long)*(const int64_t *)value);
        } else if (config_flags[i].type == FLAG_TEXT && strcmp(config_flags[i].name, "config") != 0) {
            print_text(&config_flags[i], value, out);
        } else if (config_flags[i].type == FLAG_LIST) {
            for (unsigned at = 0; at < config->listen_len; at++) {
                print_text(&config_flags[i], config->listen[at], out);
            }
        }
    }
}

void config_list(const struct config *config, void (*visit)(void *data, const struct config_item *item), void *data)
{
    for (size_t i = 0; i < config_flags_len; i++) {
        const struct flag *flag = &config_flags[i];
        const char *value = (const char *)config + flag->offset;
        struct config_item item = {.name = flag->name, .help = flag->help, .is_reloadable = config_flag_is_live(flag)};
        char text[24];
        if (flag->successor != NULL || (flag->type == FLAG_SWITCH && !*(const bool *)value)) {
            continue;
        }
        if (flag->type == FLAG_NUMBER) {
            int64_t number = *(const int64_t *)(const void *)value;
            (void)snprintf(text, sizeof text, "%lld", (long long)number);
            item.is_default = number == flag->number;
            value = text;
        } else if (flag->type == FLAG_SWITCH) {
            value = "true";
        }
        for (unsigned at = 0; at < (flag->type == FLAG_LIST ? config->listen_len : 1); at++) {
            item.value = bytes_str(flag->type == FLAG_LIST ? config->listen[at] : value);
            if (flag->text != NULL) {
                item.is_default = bytes_is(item.value, flag->text);
            }
            visit(data, &item);
        }
    }
}

void config_example(struct buf *out)
{
    buf_add_str(out, "# Settings of belfry serve, with their defaults. Uncomment a line to change it.\n"
                     "# Check this file with: belfry serve --config FILE --check-config\n");
    for (size_t i = 0; i < config_flags_len; i++) {
        if (config_flags[i].type != FLAG_SWITCH && config_flags[i].successor == NULL &&
            strcmp(config_flags[i].name, "config") != 0) {
            buf_printf(out, "\n# %s%s\n#%s = ", config_flags[i].help,
                       config_flag_is_live(&config_flags[i]) ? " (changes on SIGHUP)" : "", config_flags[i].name);
            if (config_flags[i].type != FLAG_NUMBER) {
                buf_add_str(out, config_flags[i].text);
            } else if (config_flags[i].number >= config_flags[i].min) { /* the others depend on the machine */
                buf_printf(out, "%lld", (long long)config_flags[i].number);
            }
            buf_add_char(out, '\n');
        }
    }
}

bool config_describe(size_t i, struct config_description *out)
{
    if (i >= config_flags_len) {
        return false;
    }
    const struct flag *flag = &config_flags[i];
    *out = (struct config_description){flag->name, flag->help, flag->text, flag->number, config_flag_is_live(flag)};
    return true;
}
