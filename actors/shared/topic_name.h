/* The names of topics and groups. The queue and the scopes of API keys both check them. */
#ifndef BELFRY_ACTORS_SHARED_TOPIC_NAME_H
#define BELFRY_ACTORS_SHARED_TOPIC_NAME_H

#include "node/base/bytes.h"

#define LIMIT_TOPIC_BYTES 200 /* the name of a topic or group */

/* Letters, digits and -+/;.$_()  up to LIMIT_TOPIC_BYTES, as beanstalkd has them; but not "." and "..", which clients
 * take out of a path. */
bool topic_name_is_good(struct bytes name);

#endif
