/* Addresses of files for what sends no token, as a page's <img> does. A link is signed for one file and one account,
 * and gives it what the account may see when the link is used (node/api/access/signed_link.h). It ends with the session
 * or the API key that asked for it. */
#include "actors/files/inner.h"
#include "actors/services/tokens.h"

const struct field file_link_fields[] = {FIELD_STRING(1, file_link, url, 1, 0, FIELD_REQUIRED | FIELD_SECRET),
                                         FIELD_TIME(2, file_link, expires_at, FIELD_REQUIRED),
                                         FIELDS_NAMED("FileLink")};

void file_link_name(struct id file, char out[FILE_LINK_NAME])
{
    memcpy(out, "file ", 5);
    id_format(file, out + 5);
    out[FILE_LINK_NAME - 1] = 0;
}

/* Whether there is such a file is not asked here, but when the link is used. */
static enum err make(struct procedure *p)
{
    const struct file_in *in = p->in;
    char name[FILE_LINK_NAME], id[ID_TEXT_BYTES];
    struct file_link link = {0};
    struct buf token = {0}, url = {0};
    if (!id_is_placed(p->caller.account, p->partitions)) {
        return ERR_FORBIDDEN; /* the operator has no account */
    }
    file_link_name(in->id, name);
    id_format(in->id, id);
    struct facade_claims claims = {name,         p->caller.account, procedure_stamp(p, p->caller.account),
                                   LIMIT_LINK_S, BYTES_NONE,        p->caller.session};
    enum err err = procedure_sign_facade(p, &claims, &token);
    if (err == OK) {
        buf_add_lit(&url, "/v1/files/");
        buf_add(&url, id, sizeof id);
        buf_add_lit(&url, "?link=");
        buf_add_bytes(&url, buf_bytes(&token));
        FIELD_SET(file_link_fields, &link, struct file_link, url, buf_bytes(&url));
        FIELD_SET(file_link_fields, &link, struct file_link, expires_at, p->wall_ms + LIMIT_LINK_S * 1000LL);
        reply_struct(p->reply, file_link_fields, &link);
    }
    buf_free(&url);
    buf_free(&token);
    return err;
}

const struct step file_link_steps[] = {{"make", make, false}, {0}};
