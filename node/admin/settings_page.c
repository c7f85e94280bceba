/* Keeps a list of the settings, because node->config does not follow a reload, and serves it. */
#include "node/admin/settings_page.h"

#include <stdlib.h>

#include "node/base/text.h"
#include "node/base/url_secrets.h"
#include "node/codec/formats/otlp_response.h"
#include "node/core/config_list.h"

struct setting_out {
    struct fieldset set;
    struct bytes name, value, description;
    bool is_default, reloadable;
};
static const struct field setting_fields[] = {FIELD_STRING(1, setting_out, name, 0, 0, FIELD_REQUIRED),
                                              FIELD_STRING(2, setting_out, value, 0, 0, FIELD_REQUIRED),
                                              FIELD_STRING(3, setting_out, description, 0, 0, FIELD_REQUIRED),
                                              FIELD_BOOL(4, setting_out, is_default, FIELD_REQUIRED),
                                              FIELD_BOOL(5, setting_out, reloadable, FIELD_REQUIRED),
                                              FIELDS_NAMED("Setting")};

struct settings_out {
    struct fieldset set;
    struct id node;
    struct bytes settings;
};
const struct field settings_fields[] = {
    FIELD_ID(1, settings_out, node, FIELD_REQUIRED),
    FIELD_OBJECTS(2, settings_out, settings, setting_fields, struct setting_out, 0, 0, FIELD_REQUIRED),
    FIELDS_NAMED("NodeSettings")};

struct settings_list {
    pthread_mutex_t mutex;
    struct buf items; /* of struct setting_out */
};

static void add_item(void *data, const struct config_item *item)
{
    struct buf value = {0};
    struct bytes text = bytes_of(item->value.ptr, text_utf8_prefix(item->value));
    if (strcmp(item->name, "otlp-url") == 0) {
        url_add_without_tokens(&value, text, OTLP_TRACES_PATH);
    } else {
        buf_add_bytes(&value, text);
        url_hide_secrets(&value, 0);
    }
    struct setting_out out = {.set.has = field_bit(5) - 1,
                              .name = bytes_str(item->name),
                              .value = buf_bytes(&value),
                              .description = bytes_str(item->help),
                              .is_default = item->is_default,
                              .reloadable = item->is_reloadable};
    field_objects_add(data, setting_fields, &out);
    buf_free(&value);
}

static void *create(struct node *node)
{
    struct settings_list *list = mem_zalloc(sizeof *list);
    CHECK(pthread_mutex_init(&list->mutex, NULL) == 0);
    config_list(&node->config, add_item, &list->items);
    return list;
}

static void destroy(void *state)
{
    struct settings_list *list = state;
    (void)pthread_mutex_destroy(&list->mutex);
    buf_free(&list->items);
    free(list);
}

static void reload(struct node *node, const struct config *config)
{
    struct settings_list *list = module_state(node, &settings_page_module);
    CHECK(pthread_mutex_lock(&list->mutex) == 0);
    list->items.len = 0;
    config_list(config, add_item, &list->items);
    CHECK(pthread_mutex_unlock(&list->mutex) == 0);
}

int settings_page(struct node *node, const struct http_request *request, struct page_out *out)
{
    struct settings_list *list = module_state(node, &settings_page_module);
    (void)request;
    CHECK(pthread_mutex_lock(&list->mutex) == 0);
    struct settings_out response = {.set.has = field_bit(2) - 1, .node = node->id, .settings = buf_bytes(&list->items)};
    page_answer(out, settings_fields, &response);
    CHECK(pthread_mutex_unlock(&list->mutex) == 0);
    return 200;
}

struct module settings_page_module = {.create = create, .destroy = destroy, .reload = reload};
