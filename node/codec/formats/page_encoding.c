/* Finds the encoding that a page declares, by the Encoding Standard's labels. */
#include "node/codec/formats/page_encoding.h"

#include "node/base/text_file.h"
#include "node/codec/formats/html_prescan.h"

/* iconv's name, which is often that of a superset, and the labels without their punctuation. A page cannot choose any
 * other of iconv's modules. */
static const char *const encodings[][2] = {
    {"UTF-8", "utf8 unicode11utf8 unicode20utf8 xunicode20utf8"},
    {"UTF-16BE", "utf16be unicodefffe"},
    {"UTF-16LE", "utf16le unicodefeff"},
    {"UTF-16", "utf16 unicode csunicode ucs2 iso10646ucs2"},
    {"IBM866", "ibm866 866 cp866 csibm866"},
    {"ISO-8859-2", "iso88592 iso885921987 isoir101 latin2 l2 csisolatin2"},
    {"ISO-8859-3", "iso88593 iso885931988 isoir109 latin3 l3 csisolatin3"},
    {"ISO-8859-4", "iso88594 iso885941988 isoir110 latin4 l4 csisolatin4"},
    {"ISO-8859-5", "iso88595 iso885951988 isoir144 cyrillic csisolatincyrillic"},
    {"ISO-8859-6", "iso88596 iso885961987 iso88596e iso88596i isoir127 arabic asmo708 ecma114 csiso88596e csiso88596i "
                   "csisolatinarabic"},
    {"ISO-8859-7", "iso88597 iso885971987 isoir126 greek greek8 ecma118 elot928 suneugreek csisolatingreek"},
    {"ISO-8859-8", "iso88598 iso885981988 iso88598e iso88598i isoir138 hebrew visual logical csiso88598e csiso88598i "
                   "csisolatinhebrew"},
    {"ISO-8859-10", "iso885910 isoir157 latin6 l6 csisolatin6"},
    {"ISO-8859-13", "iso885913"},
    {"ISO-8859-14", "iso885914"},
    {"ISO-8859-15", "iso885915 l9 csisolatin9"},
    {"ISO-8859-16", "iso885916"},
    {"KOI8-R", "koi8r koi8 koi cskoi8r"},
    {"KOI8-U", "koi8u koi8ru"},
    {"MACINTOSH", "macintosh mac xmacroman csmacintosh"},
    {"MAC-CYRILLIC", "xmaccyrillic xmacukrainian"},
    {"CP874", "windows874 dos874 iso885911 tis620"},
    {"CP1250", "windows1250 cp1250 xcp1250"},
    {"CP1251", "windows1251 cp1251 xcp1251"},
    {"CP1252", "windows1252 cp1252 xcp1252 iso88591 iso885911987 isoir100 latin1 l1 csisolatin1 cp819 ibm819 ascii "
               "usascii ansix341968 xuserdefined"},
    {"CP1253", "windows1253 cp1253 xcp1253"},
    {"CP1254", "windows1254 cp1254 xcp1254 iso88599 iso885991989 isoir148 latin5 l5 csisolatin5"},
    {"CP1255", "windows1255 cp1255 xcp1255"},
    {"CP1256", "windows1256 cp1256 xcp1256"},
    {"CP1257", "windows1257 cp1257 xcp1257"},
    {"CP1258", "windows1258 cp1258 xcp1258"},
    {"GB18030", "gb18030 gbk xgbk gb2312 gb231280 isoir58 chinese csgb2312 csiso58gb231280"},
    {"BIG5", "big5 cnbig5 csbig5 xxbig5"},
    {"BIG5-HKSCS", "big5hkscs"},
    {"EUC-JP-MS", "eucjp xeucjp cseucpkdfmtjapanese"},
    {"ISO-2022-JP", "iso2022jp csiso2022jp"},
    {"CP932", "shiftjis sjis xsjis ms932 mskanji windows31j csshiftjis"},
    {"CP949", "euckr windows949 ksc5601 ksc56011987 ksc56011989 isoir149 korean cseuckr csksc56011987"}};

/* Returns NULL for an unknown label. */
static const char *encoding_of_label(struct bytes label)
{
    enum { LABEL_BYTES_MAX = 32 };
    char bare[LABEL_BYTES_MAX + 1] = {0};
    for (size_t at = 0, len = 0; at < label.len && len < LABEL_BYTES_MAX; at++) {
        if (label.ptr[at] > ' ' && strchr("-_.:/", label.ptr[at]) == NULL) {
            bare[len++] = (char)label.ptr[at];
        }
    }
    for (size_t i = 0; i < ARRAY_LEN(encodings) && bare[0] != 0; i++) {
        for (struct bytes labels = bytes_str(encodings[i][1]); labels.len > 0;) {
            if (bytes_is_nocase(bytes_cut(&labels, ' '), bare)) {
                return encodings[i][0];
            }
        }
    }
    return NULL;
}

/* A declaration counts after the first 1,024 bytes too: there a browser's parser changes the encoding. */
static const char *declared_encoding(struct bytes page)
{
    enum { TAGS_MAX = 256 };
    const char *encoding = NULL;
    struct bytes rest = page, tag;
    for (int i = 0; i < TAGS_MAX && encoding == NULL && html_next_tag(&rest, "meta", &tag); i++) {
        struct bytes label = html_attribute(tag, "charset");
        if (label.len == 0 && bytes_is_nocase(html_attribute(tag, "http-equiv"), "content-type")) {
            label = html_parameter(html_attribute(tag, "content"), "charset");
        }
        encoding = encoding_of_label(label);
    }
    if (encoding == NULL && bytes_start_with(page, BYTES_LIT("<?xml"))) {
        encoding = encoding_of_label(html_parameter(bytes_cut(&page, '>'), "encoding"));
    }
    /* A page whose declaration is readable as ASCII is not in UTF-16. */
    return encoding != NULL && strstr(encoding, "UTF-16") != NULL ? "UTF-8" : encoding;
}

struct text_decoder *page_decoder_open(struct bytes content_type, struct bytes page)
{
    if (text_file_skip_bom(page).len < page.len) { /* its author has declared UTF-8, whatever the server's default */
        return NULL;
    }
    const char *encoding = encoding_of_label(html_parameter(content_type, "charset"));
    if (encoding == NULL) {
        encoding = declared_encoding(page);
    }
    return encoding == NULL || strcmp(encoding, "UTF-8") == 0 ? NULL : text_decoder_open(encoding);
}

void page_decode(struct text_decoder *decoder, struct bytes page, struct buf *out)
{
    for (size_t at = text_decode(decoder, page, out); at < page.len;) {
        buf_add_lit(out, PAGE_UNREADABLE);
        at++;
        at += text_decode(decoder, bytes_of(page.ptr + at, page.len - at), out);
    }
}
