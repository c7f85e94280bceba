/* Finds the path and the build id of the running program. */
#include "node/base/executable.h"

#include <link.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

void executable_path(char out[PATH_MAX])
{
    static const char gone[] = " (deleted)";
    ssize_t len = readlink("/proc/self/exe", out, PATH_MAX - 1);
    out[len < 0 ? 0 : len] = 0;
    char *end = len < (ssize_t)sizeof gone ? NULL : out + len - (sizeof gone - 1);
    if (end != NULL && strcmp(end, gone) == 0) {
        *end = 0;
    }
}

static void read_notes(const uint8_t *notes, size_t len, size_t align, uint64_t *out_id)
{
    ElfW(Nhdr) note;
    for (size_t at = 0; at + sizeof note <= len;) {
        memcpy(&note, notes + at, sizeof note);
        size_t value_at = roundup(at + sizeof note + note.n_namesz, align);
        if (note.n_type == NT_GNU_BUILD_ID && note.n_namesz == sizeof "GNU" && value_at + sizeof *out_id <= len) {
            memcpy(out_id, notes + value_at, sizeof *out_id);
        }
        at = roundup(value_at + note.n_descsz, align);
    }
}

static int read_program(struct dl_phdr_info *info, size_t size, void *out_id)
{
    (void)size;
    for (size_t i = 0; i < info->dlpi_phnum; i++) {
        const ElfW(Phdr) *header = &info->dlpi_phdr[i];
        if (header->p_type == PT_NOTE) {
            read_notes((const uint8_t *)(info->dlpi_addr + header->p_vaddr), header->p_memsz,
                       header->p_align == 8 ? 8 : 4, out_id);
        }
    }
    return 1; /* the libraries follow */
}

uint64_t executable_build_id(void)
{
    uint64_t id = 0;
    (void)dl_iterate_phdr(read_program, &id);
    return id;
}
