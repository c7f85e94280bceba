/* Reads `data` from the settings of the packaged service. */
#include "node/cli/local_data.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "node/core/config.h"

/* Errors in other lines do not matter: the node may have started before they were written. Returns NULL if unset. */
static const char *configured_data(void)
{
    static char data[CONFIG_PATH];
    char flag[] = "--config=" LOCAL_DATA_CONFIG;
    struct config *config = mem_zalloc(sizeof *config);
    struct buf refused = {0};
    (void)unsetenv("BELFRY_DATA"); /* an empty one would override the file */
    (void)(config_parse(config, 1, (char *[]){flag, NULL}, &refused) == OK);
    bool is_set = config_is_set(config, "data");
    memcpy(data, config->data, sizeof data);
    buf_free(&refused);
    free(config);
    return is_set ? data : NULL;
}

bool local_data_find(struct line *line)
{
    if (line->options[OPTION_DATA] != NULL || line->options[OPTION_URL] != NULL ||
        access(LOCAL_DATA_DEFAULT, F_OK) == 0) {
        return true;
    }
    if (access(LOCAL_DATA_CONFIG, R_OK) == 0) {
        line->options[OPTION_DATA] = configured_data();
    } else if (errno != ENOENT && errno != ENOTDIR) {
        (void)fprintf(stderr,
                      "belfry: cannot read " LOCAL_DATA_CONFIG ", which names the node's data directory: %s; run this "
                      "as root or as the node's user, or pass --data DIR or --url URL\n",
                      strerror(errno));
        return false;
    }
    return true;
}
