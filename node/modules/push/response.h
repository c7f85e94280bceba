/* What the response of a push service means: RFC 8030, and where the browsers' vendors differ from it. */
#ifndef BELFRY_PUSH_RESPONSE_H
#define BELFRY_PUSH_RESPONSE_H

#include "actors/services/push.h"

enum push_vendor { VENDOR_FCM, VENDOR_APPLE, VENDOR_MOZILLA, VENDOR_WNS, VENDOR_OTHER, PUSH_VENDORS };
extern const char *const push_vendor_names[PUSH_VENDORS];
enum push_vendor push_vendor_of(struct bytes origin);

#define PUSH_REASON_HEADER "X-WNS-Error-Description"

struct push_response {
    enum push_vendor vendor;
    unsigned status;           /* 0: there was no response */
    struct bytes body, header; /* the latter: the value of PUSH_REASON_HEADER */
};

struct push_judgement {
    enum push_verdict verdict;
    char reason[PUSH_REASON_BYTES];
    /* Users choose the endpoint, which may be a private server of --webhook-allow. So they see only the reasons that
     * come from a vendor, or in a vendor's format. */
    bool is_reason_public;
};
struct push_judgement push_judge(const struct push_response *response);

#endif
