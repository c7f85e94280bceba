#include "node/api/responses/page.h"

#include "node/codec/field_nulls.h"

void page_answer_packed(struct page_out *out, const struct field *fields, struct buf *packed)
{
    out->type = "application/json";
    CHECK(field_json_from_pack(&out->body, fields, buf_bytes(packed)) == OK);
    field_nulls_add(&out->body, fields);
    buf_free(packed);
}

void page_answer(struct page_out *out, const struct field *fields, const void *value)
{
    struct buf packed = {0};
    field_pack(&packed, fields, value);
    page_answer_packed(out, fields, &packed);
}
