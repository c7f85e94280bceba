/* Reads Keycloak's credentials, each of which is two JSON texts inside JSON. */
#include "node/import/user_keycloak.h"

#include "node/codec/json_parse.h"
#include "node/outbound/json_members.h"

static const json_t *find_credential(const json_t *credentials, const char *type)
{
    for (size_t i = 0; i < json_array_size(credentials); i++) {
        if (member_has(json_array_get(credentials, i), "type", type)) {
            return json_array_get(credentials, i);
        }
    }
    return NULL;
}

/* Extensions add their own types, such as codes by SMS. So each unknown one counts, as a security key does. */
static bool has_other_factor(const json_t *credentials)
{
    static const char *const known[] = {"password", "password-history", "otp", "recovery-authn-codes",
                                        "webauthn-passwordless"};
    size_t count = 0;
    for (size_t i = 0; i < json_array_size(credentials); i++) {
        for (size_t j = 0; j < ARRAY_LEN(known); j++) {
            count += member_has(json_array_get(credentials, i), "type", known[j]);
        }
    }
    return count < json_array_size(credentials);
}

bool keycloak_has_second_factor(const json_t *credentials)
{
    return find_credential(credentials, "otp") != NULL || has_other_factor(credentials);
}

bool keycloak_has_passkey(const json_t *credentials)
{
    return find_credential(credentials, "webauthn-passwordless") != NULL;
}

static json_t *base32_of(struct bytes raw)
{
    struct buf text = {0};
    for (size_t bit = 0; bit < 8 * raw.len; bit += 5) {
        unsigned pair = (unsigned)raw.ptr[bit / 8] << 8 | (bit / 8 + 1 < raw.len ? raw.ptr[bit / 8 + 1] : 0U);
        buf_add_char(&text, "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567"[pair >> (11 - bit % 8) & 31]);
    }
    json_t *string = json_stringn((const char *)text.ptr, text.len);
    buf_free(&text);
    return string;
}

/* Without secretEncoding, the key is the text's own bytes. A realm may demand a security key in addition. */
json_t *keycloak_totp_secret(const json_t *credentials)
{
    enum { DIGITS = 6, PERIOD_S = 30, KEY_BYTES_MIN = 10 };
    const json_t *otp = find_credential(credentials, "otp");
    if (otp == NULL || has_other_factor(credentials)) {
        return NULL;
    }
    json_t *secret = json_parse(bytes_str(member_string_or_empty(otp, "secretData")), 0, NULL);
    json_t *data = json_parse(bytes_str(member_string_or_empty(otp, "credentialData")), 0, NULL), *text = NULL;
    struct bytes key = member_text(secret, "value"), encoding = member_text(data, "secretEncoding");
    bool is_usual = member_has(data, "subType", "totp") && member_has(data, "algorithm", "HmacSHA1") &&
                    json_integer_value(json_object_get(data, "digits")) == DIGITS &&
                    json_integer_value(json_object_get(data, "period")) == PERIOD_S && key.len >= KEY_BYTES_MIN;
    if (is_usual && encoding.len == 0) {
        text = base32_of(key);
    } else if (is_usual && bytes_is_nocase(encoding, "base32")) {
        text = json_incref(json_object_get(secret, "value"));
    }
    json_decref(secret);
    json_decref(data);
    return text;
}

static const char *parameter(const json_t *data, const char *name)
{
    const json_t *values = json_object_get(json_object_get(data, "additionalParameters"), name);
    const char *value = json_string_value(json_array_get(values, 0));
    return value == NULL ? "" : value;
}

static json_t *format_hash(const json_t *data, const char *salt, const char *key)
{
    const char *algorithm = member_string_or_empty(data, "algorithm");
    json_int_t iterations = json_integer_value(json_object_get(data, "hashIterations"));
    if (strcmp(algorithm, "bcrypt") == 0) { /* of an extension, which stores the usual text */
        return json_string(key);
    }
    if (strcmp(algorithm, "argon2") == 0) {
        return json_sprintf("$argon2%s$v=%s$m=%s,t=%lld,p=%s$%.*s$%.*s", parameter(data, "type"),
                            strcmp(parameter(data, "version"), "1.3") == 0 ? "19" : "16", parameter(data, "memory"),
                            iterations, parameter(data, "parallelism"), (int)strcspn(salt, "="), salt,
                            (int)strcspn(key, "="), key);
    }
    return json_sprintf("$%s$i=%lld$%s$%s", strcmp(algorithm, "pbkdf2") == 0 ? "pbkdf2-sha1" : algorithm, iterations,
                        salt, key);
}

json_t *keycloak_password_hash(const json_t *credentials)
{
    const json_t *password = find_credential(credentials, "password");
    if (password == NULL) {
        return json_string("");
    }
    json_t *secret = json_parse(bytes_str(member_string_or_empty(password, "secretData")), 0, NULL);
    json_t *data = json_parse(bytes_str(member_string_or_empty(password, "credentialData")), 0, NULL);
    const char *key = member_string(secret, "value");
    json_t *hash = key == NULL ? NULL : format_hash(data, member_string_or_empty(secret, "salt"), key);
    json_decref(secret);
    json_decref(data);
    return hash;
}
