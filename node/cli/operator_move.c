/* A community moves between clusters by way of a file. Each line of it is an item of the export (actors/moves/item.h)
 * in JSON; behind that of a file stand its bytes, in lines {"bytes": base64}. */
#include <ctype.h>
#include <errno.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "actors/moves/limits.h"
#include "node/base/digest.h"
#include "node/base/json_out.h"
#include "node/base/limits.h"
#include "node/base/text.h"
#include "node/base/text_file.h"
#include "node/cli/export_file.h"
#include "node/cli/operator.h"
#include "node/cli/operator_json.h"
#include "node/codec/json_parse.h"
#include "node/outbound/json_members.h"

enum {
    PART_BYTES = 1 << 20,        /* of a file, in a line and in a request */
    LINE_BYTES = 2 * PART_BYTES, /* no export has a longer one */
    LIST_BYTES = 1 << 30,        /* of the list of users */
    ITEM_PEOPLE = 128,           /* whom one item may name: a seal in the overrides of a folder and a channel */
    TRIES = 20                   /* of a request: each may be sent twice */
};

/* *out: the answer, if the exit status is good. Else stderr says why there is none. */
static int ask_json(struct line *line, const char *method, const char *path, struct bytes body, json_t **out)
{
    struct buf answer = {0};
    int status = operator_insist(line, TRIES, method, path, body, &answer);
    *out = NULL;
    if (status != 200) {
        int end = operator_answer(line, status, &answer, line->command->missing);
        return end == END_GOOD ? END_FAILED : end;
    }
    *out = json_loadb((const char *)answer.ptr, answer.len, JSON_ALLOW_NUL, NULL);
    buf_free(&answer);
    return *out == NULL ? export_fail("the node's response is not JSON") : END_GOOD;
}

/* NULL: it is no id. So it is safe in a path, and on a terminal. */
static const char *id_at(const json_t *object, const char *name)
{
    const char *text = member_string(object, name);
    struct id id;
    return text != NULL && id_parse(bytes_str(text), &id) ? text : NULL;
}

/* ---- export ---- */

static void write_item(FILE *out, const json_t *item)
{
    char *text = json_dumps(item, JSON_COMPACT);
    operator_write_json_text(out, bytes_str(text));
    free(text);
    (void)fputc('\n', out);
}

/* One that was deleted since its page was made is left out, and stderr says so. */
static int export_file(struct line *line, FILE *out, const json_t *item)
{
    const json_t *file = json_object_get(item, "file");
    const char *id = id_at(file, "id") == NULL ? "" : id_at(file, "id");
    long long size = json_integer_value(json_object_get(file, "size"));
    struct buf path = {0}, part = {0}, text = {0};
    char range[48];
    int end = END_GOOD;
    operator_fill(&path, "/v1/cluster/spaces/{}/files/", line, true);
    path.len--;
    buf_printf(&path, "%s%c", id, 0);
    if (size == 0) {
        write_item(out, item);
    }
    for (long long at = 0; at < size && end == END_GOOD; at += PART_BYTES) {
        long long len = size - at < PART_BYTES ? size - at : PART_BYTES;
        (void)snprintf(range, sizeof range, "%lld-%lld", at, at + len - 1);
        operator_range(line, range);
        int status = operator_insist(line, TRIES, "GET", (const char *)path.ptr, BYTES_NONE, &part);
        operator_range(line, NULL);
        if (status == 404 && at == 0) {
            (void)fprintf(stderr, "belfry: skipped file %s as deleted: the node cannot find it\n", id);
            break;
        }
        if (operator_end(status) != END_GOOD) {
            end = operator_answer(line, status, &part, "a file was deleted while it was read; export again");
        } else if (part.len != (size_t)len) {
            end = export_fail("the node sent the wrong range of a file");
        } else {
            if (at == 0) {
                write_item(out, item);
            }
            text.len = 0;
            text_base64_add(&text, buf_bytes(&part));
            (void)fprintf(out, "{\"bytes\":\"%.*s\"}\n", (int)text.len, (const char *)text.ptr);
        }
    }
    buf_free(&path);
    buf_free(&part);
    buf_free(&text);
    return end;
}

static int export_pages(struct line *line, FILE *out)
{
    struct buf path = {0};
    int end = END_GOOD;
    operator_fill(&path, "/v1/cluster/spaces/{}/export", line, true);
    size_t plain = path.len - 1;
    for (bool more = true; more && end == END_GOOD;) {
        json_t *page;
        end = ask_json(line, "GET", (const char *)path.ptr, BYTES_NONE, &page);
        const json_t *items = json_object_get(page, "items");
        for (size_t i = 0; i < json_array_size(items) && end == END_GOOD; i++) {
            const json_t *item = json_array_get(items, i);
            if (json_object_get(item, "file") != NULL) {
                end = export_file(line, out, item);
            } else {
                write_item(out, item);
            }
        }
        more = member_string(page, "next_cursor") != NULL && ferror(out) == 0;
        path.len = plain;
        buf_printf(&path, "?cursor=%s%c", more ? member_string(page, "next_cursor") : "", 0);
        json_decref(page);
    }
    buf_free(&path);
    return end;
}

int operator_space_export(struct line *line)
{
    return export_file_write(line, export_pages);
}

/* ---- reading a file ---- */

struct reader {
    struct export_reader lines;
    json_t *item;        /* NULL: the file has ended, or the line is no JSON object */
    const char *problem; /* why the last read gave no item; NULL: it gave one */
};

static int reader_open(struct reader *reader, const char *name)
{
    *reader = (struct reader){0};
    return export_reader_open(&reader->lines, name, "spaces", LINE_BYTES);
}

static void reader_close(struct reader *reader)
{
    export_reader_close(&reader->lines);
    json_decref(reader->item);
}

static bool read_item(struct reader *reader)
{
    json_decref(reader->item);
    reader->item = NULL;
    if (!export_reader_next(&reader->lines)) {
        reader->problem = ferror(reader->lines.in) != 0 ? "it cannot be read" : "it ends before its last item";
        return false;
    }
    struct bytes line = bytes_of(reader->lines.text, reader->lines.len);
    reader->item = json_parse(line, JSON_ALLOW_NUL | JSON_REJECT_DUPLICATES, NULL);
    if (!json_is_object(reader->item)) {
        reader->problem = text_utf8_prefix(line) < line.len ? "the line is not UTF-8" : "the line is not a JSON object";
        return false;
    }
    reader->problem = NULL;
    return true;
}

static int not_an_export(const struct reader *reader)
{
    return export_fail("%s, line %lld: this is not a complete file of belfry spaces export%s%s", reader->lines.name,
                       reader->lines.number, reader->problem == NULL ? "" : ": ",
                       reader->problem == NULL ? "" : reader->problem);
}

/* Adds each person that the value has to people: id to username. The first name of each counts. */
static void find_people(json_t *value, json_t *people)
{
    const char *id = id_at(value, "id"), *username = member_string(value, "username");
    if (id != NULL && username != NULL && json_object_get(people, id) == NULL) {
        (void)json_object_set_new(people, id, json_string(text_has_controls(bytes_str(username)) ? "?" : username));
    }
    for (void *at = json_object_iter(value); at != NULL; at = json_object_iter_next(value, at)) {
        find_people(json_object_iter_value(at), people);
    }
    for (size_t i = 0; i < json_array_size(value); i++) {
        find_people(json_array_get(value, i), people);
    }
}

/* What a first look at all of a file finds. */
struct survey {
    json_t *space;  /* its first item */
    json_t *people; /* id to username; the owner is the first */
    json_t *what;   /* id to "member", "banned" or "has left" */
    struct digest digest;
};

static void survey_close(struct survey *survey)
{
    json_decref(survey->space);
    json_decref(survey->people);
    json_decref(survey->what);
}

static int survey_file(const char *name, struct survey *out)
{
    static const char *const sorts[][2] = {{"member", "member"}, {"ban", "banned"}, {"leaver", "has left"}};
    struct reader reader;
    bool ended = false;
    long long items = 0;
    int end = reader_open(&reader, name);
    *out = (struct survey){.people = json_object(), .what = json_object()};
    while (end == END_GOOD && !ended && read_item(&reader)) {
        if (items++ == 0) {
            out->space = json_incref(json_object_get(reader.item, "space"));
        }
        find_people(reader.item, out->people);
        for (size_t i = 0; i < ARRAY_LEN(sorts); i++) {
            const char *id = id_at(json_object_get(json_object_get(reader.item, sorts[i][0]), "who"), "id");
            if (id != NULL) {
                (void)json_object_set_new(out->what, id, json_string(sorts[i][1]));
            }
        }
        out->digest = digest_of(digest_bytes(&out->digest), bytes_of(reader.lines.text, reader.lines.len));
        ended = json_is_true(json_object_get(reader.item, "end"));
    }
    bool begins = id_at(out->space, "id") != NULL && id_at(json_object_get(out->space, "owner"), "id") != NULL;
    if (ended && export_reader_next(&reader.lines)) {
        reader.problem = "there is text behind its last item";
    } else if (ended && !begins) {
        reader.problem = "its first item is not a community";
    }
    if (end == END_GOOD && reader.problem != NULL) {
        end = not_an_export(&reader);
    }
    reader_close(&reader);
    return end;
}

/* ---- who is who ---- */

/* Adds all accounts of the cluster: the folded username to the id. A profile has no id. */
static int list_accounts(struct line *line, json_t *names)
{
    struct buf path = {0}, folded = {0};
    int end = END_GOOD;
    buf_printf(&path, "/v1/users?limit=%d%c", LIMIT_PAGE, 0);
    size_t plain = path.len - 1;
    for (bool more = true; more;) {
        json_t *page;
        end = ask_json(line, "GET", (const char *)path.ptr, BYTES_NONE, &page);
        const json_t *items = json_object_get(page, "items");
        for (size_t i = 0; i < json_array_size(items); i++) {
            const json_t *account = json_array_get(items, i);
            folded.len = 0;
            if (text_fold(bytes_str(member_string(account, "username")), &folded) && folded.len > 0) {
                (void)json_object_setn(names, (const char *)folded.ptr, folded.len, json_object_get(account, "id"));
            }
        }
        more = member_string(page, "next_cursor") != NULL;
        path.len = plain;
        buf_printf(&path, "&cursor=%s%c", more ? member_string(page, "next_cursor") : "", 0);
        json_decref(page);
    }
    buf_free(&path);
    buf_free(&folded);
    return end;
}

/* The id of the account of that name. NULL: there is none. */
static const char *find_account(const json_t *names, struct bytes username)
{
    struct buf folded = {0};
    bool good = text_fold(username, &folded) && folded.len > 0;
    const char *id = good ? json_string_value(json_object_getn(names, (const char *)folded.ptr, folded.len)) : NULL;
    buf_free(&folded);
    return id;
}

int operator_space_people(struct line *line)
{
    struct survey survey;
    json_t *names = json_object();
    int end = survey_file(line->words[0], &survey);
    end = end == END_GOOD && line->options[OPTION_SAME_NAMES] != NULL ? list_accounts(line, names) : end;
    if (end == END_GOOD) {
        (void)puts("# After each id, add a space and that user's username on the importing cluster.\n"
                   "# That account gets everything the user could read. Users without a name are skipped.");
    }
    for (void *at = json_object_iter(survey.people); at != NULL && end == END_GOOD;
         at = json_object_iter_next(survey.people, at)) {
        const char *id = json_object_iter_key(at), *name = json_string_value(json_object_iter_value(at));
        const char *what = member_string(survey.what, id);
        const char *account = find_account(names, bytes_str(name));
        what = strcmp(id, id_at(json_object_get(survey.space, "owner"), "id")) == 0 ? "owner" : what;
        (void)printf("\n# %s: %s\n%s%s%s\n", what == NULL ? "not a member" : what, name, id, account == NULL ? "" : " ",
                     account == NULL ? "" : name);
    }
    json_decref(names);
    survey_close(&survey);
    return end;
}

struct importing {
    struct line *line;
    struct survey survey;
    json_t *accounts; /* a person's id to that of his account here */
    struct buf digest;
    struct reader reader;
    json_t *progress;  /* the last answer */
    json_t *people;    /* whom the next request names */
    struct buf items;  /* of the next request, with commas between them */
    long long at, len; /* the number of the first one; how many */
    long long first_line;
};

/* A line of the list: an id, and after spaces or tabs a username or nothing. */
static int match(struct importing *im, struct bytes rest, long long number, const json_t *names, json_t *taken)
{
    const char *list = im->line->words[1];
    rest = bytes_trim(rest);
    if (rest.len == 0 || rest.ptr[0] == '#') {
        return END_GOOD;
    }
    char id[ID_TEXT_BYTES + 1] = "";
    size_t len = 0;
    for (; len < ID_TEXT_BYTES && len < rest.len; len++) {
        id[len] = (char)tolower(rest.ptr[len]);
    }
    if (json_object_get(im->survey.people, id) == NULL) {
        return export_fail("%s, line %lld: it does not start with the id of a user in the export", list, number);
    }
    if (len < rest.len && rest.ptr[len] != ' ' && rest.ptr[len] != '\t') {
        return export_fail("%s, line %lld: put a space or a tab between the id and the username", list, number);
    }
    rest = bytes_trim(bytes_of(rest.ptr + len, rest.len - len));
    if (rest.len == 0) {
        return END_GOOD;
    }
    if (text_utf8_prefix(rest) < rest.len || memchr(rest.ptr, 0, rest.len) != NULL) {
        return export_fail("%s, line %lld: the username is not UTF-8; save the list as UTF-8", list, number);
    }
    const char *here = find_account(names, rest);
    if (here == NULL) {
        return export_fail("%s, line %lld: there is no account named '%.*s'", list, number, (int)rest.len,
                           (const char *)rest.ptr);
    }
    if (json_object_get(taken, here) != NULL || json_object_get(im->accounts, id) != NULL) {
        return export_fail("%s, line %lld: this user or account also appears on another line", list, number);
    }
    (void)json_object_set_new(taken, here, json_true());
    (void)json_object_set_new(im->accounts, id, json_string(here));
    return END_GOOD;
}

/* The digest is of the file and of who is who, so no import goes on with other people than it began with. */
static int read_people(struct importing *im)
{
    struct buf text = {0};
    char why[TEXT_FILE_WHY_BYTES];
    if (text_file_read(im->line->words[1], LIST_BYTES, TEXT_FILE_ANY_BYTES, &text, why, sizeof why) != OK) {
        return export_fail("%s: %s", im->line->words[1], why);
    }
    json_t *taken = json_object(), *names = json_object();
    struct bytes rest = buf_bytes(&text), line;
    int end = list_accounts(im->line, names);
    for (long long number = 1; end == END_GOOD && text_file_next_line(&rest, &line); number++) {
        end = match(im, line, number, names, taken);
    }
    char *all = json_dumps(im->accounts, JSON_COMPACT | JSON_SORT_KEYS);
    CHECK(all != NULL);
    struct digest digest = digest_of(digest_bytes(&im->survey.digest), bytes_str(all));
    text_base64url_add(&im->digest, digest_bytes(&digest));
    free(all);
    json_decref(taken);
    json_decref(names);
    buf_free(&text);
    return end;
}

/* ---- import ---- */

/* Sends the digest, the people that were found, and these further members of the body. */
static int send(struct importing *im, const char *below, const struct buf *members)
{
    struct buf body = {0};
    char path[96];
    (void)snprintf(path, sizeof path, "/v1/cluster/imports/%s%s", id_at(im->survey.space, "id"), below);
    json_out_open(&body, NULL, '{');
    json_out_text(&body, "digest", buf_bytes(&im->digest));
    json_out_open(&body, "people", '[');
    for (void *at = json_object_iter(im->people); at != NULL; at = json_object_iter_next(im->people, at)) {
        const char *account = member_string(im->accounts, json_object_iter_key(at));
        if (account != NULL) {
            json_out_open(&body, NULL, '{');
            json_out_str(&body, "id", json_object_iter_key(at));
            json_out_str(&body, "account", account);
            buf_add_char(&body, '}');
        }
    }
    buf_add_lit(&body, "],");
    buf_add_bytes(&body, buf_bytes(members));
    buf_add_char(&body, '}');
    (void)json_object_clear(im->people);
    json_decref(im->progress);
    int end = ask_json(im->line, "POST", path, buf_bytes(&body), &im->progress);
    buf_free(&body);
    return end;
}

static int begin(struct importing *im)
{
    struct buf members = {0};
    char *space = json_dumps(im->survey.space, JSON_COMPACT);
    CHECK(space != NULL);
    find_people(im->survey.space, im->people);
    buf_printf(&members, "\"space\":%s", space);
    int end = send(im, "", &members);
    free(space);
    buf_free(&members);
    return end;
}

static int send_items(struct importing *im)
{
    struct buf members = {0};
    buf_printf(&members, "\"at\":%lld,\"items\":[", im->at);
    buf_add_bytes(&members, buf_bytes(&im->items));
    buf_add_char(&members, ']');
    int end = send(im, "/items", &members);
    if (end == END_FAILED) {
        (void)export_fail("/items/0 is line %lld of %s", im->first_line, im->reader.lines.name);
    }
    im->at += im->len;
    im->len = 0;
    im->items.len = 0;
    buf_free(&members);
    return end;
}

/* Appends the bytes of the next line. */
static bool read_bytes(struct reader *reader, struct buf *out)
{
    const char *text = read_item(reader) ? member_string(reader->item, "bytes") : NULL;
    size_t len = 0;
    bool good =
        text != NULL && text_base64_decode(bytes_str(text), buf_room(out, PART_BYTES), PART_BYTES, &len) && len > 0;
    out->len += good ? len : 0;
    return good;
}

/* Of a picture the node may leave the last bytes of a request for the next one. */
static int send_bytes(struct importing *im, long long size)
{
    const char *file = id_at(im->progress, "file");
    struct buf held = {0};
    int end = file == NULL ? export_fail("the node already has that file; import again") : END_GOOD;
    for (long long at = 0; at < size && end == END_GOOD;) {
        char path[96];
        json_t *answer = NULL;
        if (held.len < PART_BYTES && at + (long long)held.len < size) {
            end = read_bytes(&im->reader, &held) ? END_GOOD : not_an_export(&im->reader);
            continue;
        }
        (void)snprintf(path, sizeof path, "/v1/files/%s?at=%lld", file, at);
        end = ask_json(im->line, "PUT", path, buf_bytes(&held), &answer);
        const json_t *received = json_object_get(answer, "received");
        long long taken = (received == NULL ? size : json_integer_value(received)) - at;
        json_decref(answer);
        if (end == END_GOOD && (taken <= 0 || taken > (long long)held.len)) {
            end = not_an_export(&im->reader);
        } else if (end == END_GOOD) {
            held.len -= (size_t)taken;
            memmove(held.ptr, held.ptr + taken, held.len);
            at += taken;
        }
    }
    buf_free(&held);
    return end;
}

static int import_items(struct importing *im)
{
    struct reader *reader = &im->reader;
    int end = END_GOOD;
    im->at = json_integer_value(json_object_get(im->progress, "done"));
    for (long long number = 0; end == END_GOOD && !json_is_true(json_object_get(im->progress, "ended"));) {
        if (!read_item(reader)) {
            return not_an_export(reader);
        }
        if (json_object_get(reader->item, "bytes") != NULL || number++ < im->at) {
            continue; /* it was imported before a break */
        }
        const json_t *file = json_object_get(reader->item, "file");
        im->first_line = im->len == 0 ? reader->lines.number : im->first_line;
        buf_add_str(&im->items, im->len++ == 0 ? "" : ",");
        buf_add(&im->items, reader->lines.text, reader->lines.len);
        find_people(reader->item, im->people);
        bool full = im->len == LIMIT_MOVE_ITEMS || im->items.len >= LIMIT_MOVE_PAGE_BYTES ||
                    json_object_size(im->people) + ITEM_PEOPLE > LIMIT_MOVE_PEOPLE;
        if (full || file != NULL || json_object_get(reader->item, "end") != NULL) {
            end = send_items(im);
        }
        if (end == END_GOOD && file != NULL) {
            end = send_bytes(im, json_integer_value(json_object_get(file, "size")));
        }
    }
    return end;
}

int operator_space_import(struct line *line)
{
    struct importing im = {.line = line, .accounts = json_object(), .people = json_object()};
    int end = survey_file(line->words[0], &im.survey);
    end = end == END_GOOD ? read_people(&im) : end;
    end = end == END_GOOD ? reader_open(&im.reader, line->words[0]) : end;
    end = end == END_GOOD ? begin(&im) : end;
    end = end == END_GOOD ? import_items(&im) : end;
    if (end == END_GOOD) {
        (void)printf("%s is the imported community; %zu of its %zu users have an account\n",
                     id_at(im.progress, "space"), json_object_size(im.accounts), json_object_size(im.survey.people));
    }
    reader_close(&im.reader);
    survey_close(&im.survey);
    json_decref(im.accounts);
    json_decref(im.people);
    json_decref(im.progress);
    buf_free(&im.digest);
    buf_free(&im.items);
    return end;
}
