/* Reads the operator's email templates. */
#include "node/core/mail_templates.h"

#include <ctype.h>
#include <dirent.h>
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <strings.h>
#include <sys/stat.h>

#include "node/base/text_file.h"

enum { TEMPLATE_BYTES_MAX = 64 << 10 };

/* Not a README, editors' backups, nor the hidden entries of a Kubernetes volume. */
static bool is_meant_as_template(const char *name)
{
    const char *suffix = strrchr(name, '.');
    return name[0] != '.' && strcasecmp(name, "README.txt") != 0 && suffix != NULL &&
           (strcasecmp(suffix, ".txt") == 0 || strcasecmp(suffix, ".html") == 0);
}

static bool find_type(const char *name, enum mail_type *out, struct buf *why)
{
    size_t before = why->len;
    buf_add_str(why, "unknown template; the names are");
    for (unsigned i = 0; i < MAIL_TYPES; i++) {
        const char *file = mail_template_file((enum mail_type)i);
        if (file == NULL) {
            continue;
        }
        if (strcmp(file, name) == 0) {
            *out = (enum mail_type)i;
            why->len = before;
            return true;
        }
        buf_printf(why, " %s", file);
    }
    return false;
}

static bool is_blank(struct bytes text)
{
    size_t at = 0;
    while (at < text.len && isspace(text.ptr[at])) {
        at++;
    }
    return at == text.len;
}

static bool load_file(const char *directory, const char *name, struct mail_templates *out, struct buf *why)
{
    char path[PATH_MAX], reason[TEXT_FILE_WHY_BYTES];
    struct stat status;
    enum mail_type type;
    (void)snprintf(path, sizeof path, "%s/%s", directory, name);
    why->len = 0;
    buf_printf(why, "%s: ", path);
    if (!find_type(name, &type, why)) {
        return false;
    }
    if (stat(path, &status) == 0 && !S_ISREG(status.st_mode)) { /* a pipe would block the reload */
        buf_add_str(why, "it is not a regular file");
        return false;
    }
    struct buf *text = &out->texts[type];
    buf_free(text); /* readdir may return a file twice while it is replaced */
    if (text_file_read(path, TEMPLATE_BYTES_MAX, TEXT_FILE_LF, text, reason, sizeof reason) != OK) {
        buf_add_str(why, reason);
        return false;
    }
    out->is_off[type] = mail_template_is_notice(type) && is_blank(buf_bytes(text));
    return out->is_off[type] || mail_template_check(type, buf_bytes(text), why);
}

bool mail_templates_load(const char *directory, struct mail_templates *out, struct buf *why)
{
    *out = (struct mail_templates){0};
    if (directory[0] == 0) {
        return true;
    }
    DIR *entries = opendir(directory);
    if (entries == NULL) {
        buf_printf(why, "cannot read the directory %s: %s", directory, strerror(errno));
        return false;
    }
    bool is_valid = true;
    for (const struct dirent *entry; is_valid && (entry = readdir(entries)) != NULL;) {
        is_valid = !is_meant_as_template(entry->d_name) || load_file(directory, entry->d_name, out, why);
    }
    (void)closedir(entries);
    if (!is_valid) {
        mail_templates_close(out);
    }
    return is_valid;
}

/* Returns the name of the type's file if the directory lacks it, or NULL. */
static const char *missing_file(const struct mail_templates *loaded, unsigned type)
{
    return loaded->texts[type].len == 0 && !loaded->is_off[type] ? mail_template_file((enum mail_type)type) : NULL;
}

bool mail_templates_find_missing(const struct mail_templates *loaded, struct buf *warning)
{
    warning->len = 0;
    for (unsigned i = 0; i < MAIL_TYPES; i++) {
        const char *file = missing_file(loaded, i);
        if (file != NULL) {
            buf_add_str(warning, warning->len > 0 ? " "
                                                  : "these files are missing, so their emails have the built-in "
                                                    "English text (an empty file turns a notice off): ");
            buf_add_str(warning, file);
        }
    }
    return warning->len > 0;
}

/* Returns the file name of a missing template that `name` has with another suffix or none, or NULL. */
static const char *intended_name(const char *name, const struct mail_templates *loaded)
{
    size_t stem_len = strcspn(name, ".");
    for (unsigned i = 0; i < MAIL_TYPES; i++) {
        const char *file = missing_file(loaded, i);
        if (file != NULL && strncasecmp(file, name, stem_len) == 0 && file[stem_len] == '.') {
            return file;
        }
    }
    return NULL;
}

bool mail_templates_find_misnamed(const char *directory, const struct mail_templates *loaded, struct buf *warning)
{
    DIR *entries = opendir(directory);
    warning->len = 0;
    if (entries == NULL) {
        return false;
    }
    for (const struct dirent *entry; (entry = readdir(entries)) != NULL;) {
        const char *intended = intended_name(entry->d_name, loaded);
        if (intended != NULL) {
            buf_printf(warning, "%s%s is ignored, and users get the built-in text: rename it to %s",
                       warning->len > 0 ? "; " : "", entry->d_name, intended);
        }
    }
    (void)closedir(entries);
    return warning->len > 0;
}

void mail_templates_close(struct mail_templates *templates)
{
    for (size_t i = 0; i < ARRAY_LEN(templates->texts); i++) {
        buf_free(&templates->texts[i]);
    }
}
