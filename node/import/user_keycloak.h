/* The `credentials` of a user in Keycloak's realm export. */
#ifndef BELFRY_IMPORT_USER_KEYCLOAK_H
#define BELFRY_IMPORT_USER_KEYCLOAK_H

#include <jansson.h>
#include <stdbool.h>

/* Returns the password's hash as a new string for old_hash_read. It is empty if the user has no password, and NULL if
 * the credential lacks its hash. */
json_t *keycloak_password_hash(const json_t *credentials);
bool keycloak_has_second_factor(const json_t *credentials);
bool keycloak_has_passkey(const json_t *credentials);
/* Returns the secret in base32 as a new string, or NULL unless the second factor is TOTP of the kind that belfry has.
 */
json_t *keycloak_totp_secret(const json_t *credentials);

#endif
