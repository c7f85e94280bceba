/* Declares the tables of files. */
#include "actors/files/files.h"
#include "actors/spaces/spaces.h"

static enum err measure_files(struct row_usage *row)
{
    if (row->key.len != sizeof row->payer.b || row->value.len != sizeof row->bytes) {
        return ERR_CORRUPT;
    }
    memcpy(row->payer.b, row->key.ptr, sizeof row->payer.b);
    memcpy(&row->bytes, row->value.ptr, sizeof row->bytes);
    return OK;
}

const struct table files_tables[] = {
    {TABLE_FILE, "files", true, .paid_through = TABLE_FILE_BYTES, .parent = {RECORD_PARENT(ACCOUNT, file, owner)}},
    {TABLE_FILE_BY_OWNER, "files_by_owner", false, .follows = TABLE_FILE, .parent = {KEY_PARENT(ACCOUNT, 0)},
     .contents = "files"},
    {TABLE_FILE_LOOSE, "files_loose", false, .follows = TABLE_FILE},
    {TABLE_FILE_BYTES, "file_bytes", false, .payer = {1U << USAGE_FILES, measure_files},
     .parent = {KEY_PARENT(ACCOUNT, 0)}},
    {TABLE_FILE_LOG, "file_log", false, .bound = "LIMIT_FILE_LOG_MS"},
    {TABLE_PICTURE, "pictures", false, .follows = TABLE_FILE},
    {TABLE_SPACE_FILE_BYTES, "space_file_bytes", false, .follows = TABLE_FILE,
     .stays = "a deleted community's, until its unattached uploads expire: LIMIT_FILE_LOOSE_MS"},
    {0}};
