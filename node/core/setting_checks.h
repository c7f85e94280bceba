/* Whether the text of a setting is good. If not, *why says what is wrong. config.c says which setting has which check.
 */
#ifndef BELFRY_SETTING_CHECKS_H
#define BELFRY_SETTING_CHECKS_H

#include "node/base/bytes.h"
#include "node/base/role.h"

bool setting_peer_listen(const char *value, struct buf *why) MUST_USE;
bool setting_dialed(const char *value, struct buf *why) MUST_USE;
bool setting_level(const char *value, struct buf *why) MUST_USE;
bool setting_origins(const char *value, struct buf *why) MUST_USE;
/* Drops the default ports of valid origins, as browsers do. Zeroes the bytes that become free. */
void setting_origins_normalize(char *value);
bool setting_balance(const char *value, struct buf *why) MUST_USE;
bool setting_s3_addressing(const char *value, struct buf *why) MUST_USE;
bool setting_copies(const char *value, struct buf *why) MUST_USE;
bool setting_zone(const char *value, struct buf *why) MUST_USE;
bool setting_limits(const char *value, struct buf *why) MUST_USE;
bool setting_topic_creators(const char *value, struct buf *why) MUST_USE;
bool setting_signup(const char *value, struct buf *why) MUST_USE;
bool signup_mode_find(const char *value, enum signup_mode *out) MUST_USE;
bool setting_mail_link_url(const char *value, struct buf *why) MUST_USE;
bool setting_password_policy(const char *value, struct buf *why) MUST_USE;
bool setting_oidc_signup(const char *value, struct buf *why) MUST_USE;
bool setting_issuer(const char *value, struct buf *why) MUST_USE;
bool setting_token_algorithm(const char *value, struct buf *why) MUST_USE;
bool setting_token_issuer(const char *value, struct buf *why) MUST_USE;
bool setting_token_audience(const char *value, struct buf *why) MUST_USE;
bool setting_quotas(const char *value, struct buf *why) MUST_USE;
bool setting_app_name(const char *value, struct buf *why);
bool setting_mail_from(const char *value, struct buf *why) MUST_USE;
bool setting_networks(const char *value, struct buf *why) MUST_USE;
bool setting_url(const char *value, struct buf *why) MUST_USE;
bool setting_address(const char *value, struct buf *why) MUST_USE;
bool setting_push_contact(const char *value, struct buf *why) MUST_USE;
bool setting_turn_urls(const char *value, struct buf *why) MUST_USE;
bool setting_port_range(const char *value, struct buf *why) MUST_USE;
/* An empty text gives 0 for both. */
bool port_range_parse(const char *value, unsigned *out_min, unsigned *out_max) MUST_USE;

#endif
