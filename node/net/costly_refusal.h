/* Lets a protocol report that refusing a message has saved much work (node/admission/flood.h). */
#ifndef BELFRY_NET_COSTLY_REFUSAL_H
#define BELFRY_NET_COSTLY_REFUSAL_H

#include <stdbool.h>

struct conn;

/* As conn_count_refusal, for a message that costs much more to serve than to refuse. */
bool conn_count_costly_refusal(struct conn *conn);

#endif
