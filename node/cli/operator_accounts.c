/* belfry accounts disable, belfry accounts delegations and belfry bots. */
#include "node/cli/operator_accounts.h"

#include <stdio.h>

#include "node/cli/operator.h"
#include "node/cli/operator_json.h"

const struct column delegation_columns[] = {{"TYPE", "type"}, {"NAME", "name"}, {"PATH", "path"}, {0}};

/* Returns the items of all pages, or NULL if a request fails. */
static json_t *fetch_delegations(struct line *line, const char *account_path)
{
    json_t *all = json_array(), *page = NULL;
    const char *cursor = "";
    while (cursor != NULL) {
        struct buf path = {0}, body = {0};
        buf_printf(&path, "%s/delegations?limit=200%s%s", account_path, page == NULL ? "" : "&cursor=", cursor);
        buf_add_char(&path, 0);
        json_decref(page);
        int status = operator_try(line, "GET", (const char *)path.ptr, BYTES_NONE, &body);
        page = status == 200 ? json_loadb((const char *)body.ptr, body.len, 0, NULL) : NULL;
        cursor = json_string_value(json_object_get(page, "next_cursor"));
        if (json_array_extend(all, json_object_get(page, "items")) != 0) {
            json_decref(all);
            all = NULL;
            cursor = NULL;
        }
        buf_free(&path);
        buf_free(&body);
    }
    json_decref(page);
    return all;
}

/* The account is disabled also if the list fails, so that is only a warning. */
static void print_disabled(const struct line *line, json_t *account, json_t *paused)
{
    if (line->json) {
        (void)json_object_set(account, "paused", paused);
        operator_print_json(account);
        (void)putchar('\n');
    } else {
        (void)printf("%s is disabled\n", line->words[0]);
    }
    if (paused == NULL) {
        (void)fputs("belfry: cannot list what is paused; try belfry accounts delegations\n", stderr);
    } else if (!line->json && json_array_size(paused) > 0) {
        (void)puts("paused until belfry accounts enable:");
        listing_print(&(struct listing){.columns = delegation_columns}, paused);
    }
}

int operator_disable_account(struct line *line)
{
    struct buf path = {0}, missing = {0}, body = {0};
    operator_fill(&path, line->command->path, line, true);
    operator_fill(&missing, line->command->missing, line, false);
    int status = operator_ask(line, "PATCH", (const char *)path.ptr, BYTES_LIT("{\"disabled\":true}"), &body);
    json_t *account = status == 200 ? json_loadb((const char *)body.ptr, body.len, 0, NULL) : NULL;
    int end = END_GOOD;
    if (account != NULL) {
        json_t *paused = fetch_delegations(line, (const char *)path.ptr);
        print_disabled(line, account, paused);
        json_decref(paused);
        json_decref(account);
        buf_free(&body);
    } else {
        end = operator_answer(line, status, &body, (const char *)missing.ptr);
    }
    buf_free(&path);
    buf_free(&missing);
    return end;
}
