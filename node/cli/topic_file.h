/* `belfry topics export` and `import`. The file has these lines, in this order (tests/fixtures/topics/):
 *
 *   {"belfry_topic":1,"export_id":N,"topic":NAME,"settings":{...}}
 *   {"group":NAME,"settings":{...}}       settings are the body of a PUT
 *   {"message":{...}}                     actors/queue/export/exported.h
 *   {"schedule":NAME,"settings":{...}}
 *   {"end":true}
 *
 * {"not_carried":TEXT} may stand anywhere between them. JSON is passed on as text, so numbers keep all their digits. */
#ifndef BELFRY_CLI_TOPIC_FILE_H
#define BELFRY_CLI_TOPIC_FILE_H

#include "node/cli/command.h"

enum { TOPIC_FILE_FORMAT = 1 };

int operator_topic_export(struct line *line);
int operator_topic_import(struct line *line);

/* Requests about one topic. */
struct topic_requests {
    struct line *line;
    struct bytes topic;
    struct buf response; /* the last one; after a success it is a JSON object */
    int status;
};
/* In the path, {} stands for the topic and [] for `name`. Returns whether the request has succeeded. */
bool topic_request(struct topic_requests *requests, const char *method, const char *path, struct bytes name,
                   struct bytes body);
/* Prints why the last request failed, and returns the exit status. */
int topic_request_failure(struct topic_requests *requests);
/* A member of a response's object, without its quotation marks. Only for values without escapes. */
struct bytes topic_json_word(struct bytes object, const char *name);

#endif
