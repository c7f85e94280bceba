/* The routes that create, list and revoke API keys (actors/system/api_keys.h), and the one that creates a bot. */
#ifndef BELFRY_ACTORS_AUTH_API_KEY_ROUTES_H
#define BELFRY_ACTORS_AUTH_API_KEY_ROUTES_H

#include "actors/auth/inner.h"
#include "actors/auth/login.h"
#include "actors/system/api_keys.h"

/* Operation tags, beside those of enum auth_op. */
enum api_key_op {
    AUTH_CREATE_API_KEY = 224,
    AUTH_LIST_API_KEYS,
    AUTH_REVOKE_API_KEY,
    AUTH_CREATE_BOT_KEY,
    AUTH_LIST_USER_KEYS,
    AUTH_REVOKE_USER_KEY,
    AUTH_CREATE_BOT
};

/* `username` is empty for the caller's own keys. */
struct api_key_in {
    struct fieldset set;
    struct bytes username, name, scopes;
    int64_t expires_at;
    struct id id;
    bool signing;
};
extern const struct field new_api_key_fields[], new_bot_key_fields[], created_api_key_fields[], api_key_id_fields[],
    user_keys_fields[], user_key_id_fields[], new_bot_fields[];

struct api_key_state {
    struct change_state shared; /* first: the steps of inner.h work on it */
    struct api_key_text text;
    char secret_access_key[SECRET_ACCESS_KEY_CHARS];
    struct api_key_command command;
    bool has_awaited_revocations;
};
struct bot_state {
    struct login_state login; /* first, as login.h asks */
    struct signup_in signup;
};
extern const struct step create_api_key_steps[], list_api_keys_steps[], revoke_api_key_steps[], create_bot_steps[];

#endif
