/* The operator's commands. A row with a method and a path is one request of the API. */
#include "node/admin/operator.h"
#include "node/admin/operator_compact.h"
#include "node/admin/operator_queue_compat.h"
#include "node/admin/operator_table.h"

#define NODE (WITH(DATA) | WITH(URL) | WITH(TOKEN_FILE) | WITH(CA_FILE))
#define SHOWN (NODE | WITH(FORM))
#define LISTED (SHOWN | WITH(LIMIT))
#define ASKED (SHOWN | WITH(YES))
#define STORED (WITH(S3_ENDPOINT) | WITH(S3_REGION) | WITH(S3_CREDENTIALS))

static const char no_account[] = "there is no account named '{}'";
static const char no_topic[] = "there is no such topic; belfry topics lists them";
static const char no_group[] = "there is no such topic or group; belfry topics and belfry topics groups list them";
static const char no_space[] = "there is no such community; belfry spaces lists them";
static const char no_backups[] = "the node makes no backups: it has no --backup-dir";
static const char places[] =
    "FILE may be s3://BUCKET/PREFIX/NAME.backup. Of a directory, or s3://BUCKET/PREFIX, it is the "
    "newest backup;\n  if several clusters have backups there, --cluster chooses. - is standard input.";
#define NODE_NAMES "NODE is its address, with or without the port, or the first eight or more characters of its id."

static const struct column accounts[] = {{"USERNAME", "username"}, {"EMAIL", "email"},        {"ROLE", "role"},
                                         {"DISABLED", "disabled"}, {"CREATED", "created_at"}, {0}};
static const struct column sessions[] = {
    {"ID", "id"}, {"FROM", "remote"}, {"SINCE", "created_at"}, {"LAST-USED", "used_at"}, {0}};
static const struct column invitations[] = {{"ID", "id"},       {"NOTE", "note"},          {"USES", "uses"},
                                            {"OF", "max_uses"}, {"EXPIRES", "expires_at"}, {0}};
static const struct column topics[] = {{"TOPIC", "name"},      {"PARTITIONS", "partitions"}, {"MESSAGES", "messages"},
                                       {"DELAYED", "delayed"}, {"BYTES", "bytes"},           {"PUBLISHED", "published"},
                                       {"DROPPED", "dropped"}, {"GROUPS", "groups"},         {0}};
static const struct column groups[] = {{"GROUP", "group"},         {"DEPTH", "depth"},
                                       {"IN-FLIGHT", "in_flight"}, {"WAITING", "waiting"},
                                       {"DEAD", "dead_letters"},   {"OLDEST-MS", "oldest_age_ms"},
                                       {"ACKED", "acked"},         {"REDELIVERED", "redelivered"},
                                       {"DROPPED", "dropped"},     {0}};
static const struct column spaces[] = {{"ID", "id"},
                                       {"NAME", "name"},
                                       {"OWNER", "owner"},
                                       {"MEMBERS", "members"},
                                       {"PUBLIC", "public"},
                                       {"CREATED", "created_at"},
                                       {0}};
static const struct column messages[] = {
    {"ID", "id"}, {"PUBLISHED", "published_at"}, {"PRIORITY", "priority"}, {"KEY", "key"}, {"BODY", "body"}, {0}};
static const struct column dead_letters[] = {
    {"ID", "id"}, {"DIED", "died_at"}, {"REASON", "reason"}, {"ATTEMPTS", "attempts"}, {"KEY", "key"}, {"BODY", "body"},
    {0}};

static const struct command commands[] = {
    {"login", "USERNAME", "sign in at a node on another machine, for the other commands",
     "login ada --url https://belfry.example.org",
     "The password is asked for, and the code of a second factor; without a terminal, standard input has a line for "
     "each.\n"
     "  The file is for its owner alone, and good as long as it is used once in 30 days. Whoever has it can do what "
     "the\n"
     "  account may do: belfry logout ends it.",
     NODE, operator_login, .heading = "On another machine"},
    {"logout", "", "end the sign-in of belfry login", "logout --url https://belfry.example.org", NULL, NODE,
     operator_logout},

    {"status", "", "say whether the node is ready, and if not, why", "status --data /var/lib/belfry", NULL, SHOWN,
     operator_status, .heading = "The cluster"},
    {"nodes", "", "list the nodes of the cluster, and how they are", "nodes",
     "ROLE   a voter decides with the others what is written; a learner follows, and becomes a voter if one is needed\n"
     "  LEADS  partitions that it leads\n"
     "  LAG    entries of the log that it has yet to apply, in the partition with most of them; ?: not known\n"
     "  STATE  up; unready: belfry status says why, there; draining: it leads nothing, as an operator said; outdated: "
     "its\n"
     "         release is too old for the cluster; lost: nothing is heard of it\n"
     "  MIB    memory of its own, without the files that it maps (which top counts, too)",
     SHOWN, operator_nodes},
    {"availability", "", "list the times at which the cluster took no writes", "availability", NULL, SHOWN,
     operator_availability},
    {"restart", "[NODE]", "restart one node, or all, without a failed request", "restart --all",
     "One node after the other hands its work over and executes its binary anew, but only while all others are ready. "
     "If\n"
     "  the binary was replaced meanwhile, the new one runs then.\n"
     "  " NODE_NAMES,
     SHOWN | WITH(ALL), operator_restart,
     .conflict = "nothing is restarted while another node is not ready; belfry nodes shows which"},
    {"compact", "", "shrink a node's state file after deletions", "compact --data /var/lib/belfry",
     "The node hands its work over, restarts, and rewrites the file before it serves again. Run it on one node after\n"
     "  the other. A single node is unavailable meanwhile. It needs free space for a copy of the data that is left.",
     SHOWN, operator_compact,
     .conflict = "nothing is compacted while a node is down, stopping or not ready; belfry nodes shows which"},
    {"drain", "NODE", "have the other nodes lead in place of this one", "drain h2",
     "For example before its machine is repaired. The node goes on to answer requests.\n  " NODE_NAMES,
     SHOWN | WITH(OFF), operator_drain},
    {"remove", "NODE", "take a node out of the cluster for good", "remove h2",
     "The cluster never takes it in again with the data that it has. Stop it when belfry nodes no longer shows it, and "
     "erase\n  that data.\n  " NODE_NAMES,
     ASKED, operator_remove},
    {"clock", "", "show the cluster's date, and whose wall clock is wrong", "clock", NULL, SHOWN, operator_clock,
     .method = "GET"},
    {"clock set", "", "set the cluster's date by the nodes' wall clocks", "clock set",
     "For when the clocks were wrong for long and have been set right. Missed reminders then ring at once.", SHOWN,
     operator_clock, .method = "POST",
     .conflict = "no majority of the wall clocks agrees within two seconds; belfry clock shows them"},
    {"upgrade hold", "", "keep the way back to the release before, for now", "upgrade hold",
     "Say this before the last node gets the new release. Until belfry upgrade finish, requests for what is new get "
     "503.",
     SHOWN, operator_call, .method = "POST", .path = "/v1/cluster/upgrade/hold",
     .done = "what is new is not used until belfry upgrade finish", .missing = "this node is of an older release"},
    {"upgrade finish", "", "use what is new; then there is no way back", "upgrade finish", NULL, ASKED, operator_call,
     .method = "DELETE", .path = "/v1/cluster/upgrade/hold", .done = "what is new may be used",
     .question = "No node can go back to the release before.", .missing = "this node is of an older release"},

    {"logs", "[SEARCH]...", "search the logs of all nodes, the newest lines first",
     "logs --since 1h --level error 'route=/v1/reminders status>=500'",
     "A search is made of conditions that must all hold: NAME=VALUE (also != >= > <= <; a * at the end stands for\n"
     "  anything), and words that a line has.",
     LISTED | WITH(SINCE) | WITH(UNTIL) | WITH(LEVEL) | WITH(FOLLOW), operator_logs,
     .missing = "this node is of an older release"},
    {"api", "METHOD PATH [JSON]", "make any other call of the API; a node's page /docs lists them",
     "api GET '/v1/topics?limit=3'", NULL, NODE, operator_api},

    {"accounts", "", "list all accounts, the newest first", "accounts --limit 20", NULL, LISTED, operator_call,
     .path = "/v1/users", .columns = accounts, .heading = "Accounts"},
    {"accounts show", "USERNAME", "show an account", "accounts show ada", NULL, SHOWN, operator_call, .method = "GET",
     .path = "/v1/users/{}", .missing = no_account},
    {"accounts disable", "USERNAME", "let nobody use an account, and keep all that is in it", "accounts disable ada",
     NULL, SHOWN, operator_call, .method = "PATCH", .path = "/v1/users/{}", .body = "{\"disabled\":true}",
     .done = "{} is disabled", .missing = no_account},
    {"accounts enable", "USERNAME", "let a disabled account be used again", "accounts enable ada", NULL, SHOWN,
     operator_call, .method = "PATCH", .path = "/v1/users/{}", .body = "{\"disabled\":false}",
     .done = "{} can sign in again", .missing = no_account},
    {"accounts delete", "USERNAME", "erase an account with everything it has", "accounts delete ada", NULL, ASKED,
     operator_call, .method = "DELETE", .path = "/v1/users/{}", .question = "{} and everything of it is erased.",
     .done = "{} is deleted", .missing = no_account},
    {"accounts sessions", "USERNAME", "list where an account is signed in", "accounts sessions ada", NULL, SHOWN,
     operator_call, .path = "/v1/users/{}/sessions", .columns = sessions, .missing = no_account},
    {"accounts sign-out", "USERNAME", "end all sessions of an account", "accounts sign-out ada", NULL, SHOWN,
     operator_call, .method = "DELETE", .path = "/v1/users/{}/sessions", .done = "{} is signed out everywhere",
     .missing = no_account},
    {"accounts password-link", "USERNAME", "make a token for somebody who needs a new password",
     "accounts password-link ada",
     "Send the person this link: https://NAME/link#password=TOKEN. It is good once, for a day.", SHOWN, operator_call,
     .method = "POST", .path = "/v1/users/{}/password-link", .missing = no_account},
    {"invitations", "", "list invitations to sign up, for --signup invite", "invitations", NULL, LISTED, operator_call,
     .path = "/v1/auth/invitations", .columns = invitations},
    {"invitations make", "", "invite a person to sign up within a week", "invitations make",
     "For more people, or another time: belfry api POST /v1/auth/invitations\n"
     "  '{\"max_uses\":30,\"note\":\"class 4b\",\"expires_at\":\"2030-07-01T00:00:00Z\"}'",
     SHOWN, operator_call, .method = "POST", .path = "/v1/auth/invitations", .body = "{}"},
    {"invitations end", "ID", "let nobody sign up with an invitation any more",
     "invitations end 01a3185c-4ffb-8010-8000-8000c0ffee00", NULL, SHOWN, operator_call, .method = "DELETE",
     .path = "/v1/auth/invitations/{}", .done = "the invitation has ended",
     .missing = "there is no such invitation; belfry invitations lists them"},
    {"admin", "USERNAME", "make an account an administrator", "admin ada", NULL, SHOWN | WITH(REVOKE), operator_admin,
     .path = "/v1/users/{}", .missing = no_account},
    {"import", "PRODUCT FILE", "take over the database of another product", "import beep beep.sql",
     "PRODUCT is minitwit, remindme, tasks, chat or beep. FILE is what pg_dump, Django's dumpdata, mongoexport or\n"
     "  sqlite3 -json writes; - is standard input. A later run brings what is new or changed.",
     SHOWN | WITH(PRUNE), operator_import},

    {"topics", "", "list the topics of the queue", "topics -o json", NULL, LISTED, operator_call, .path = "/v1/topics",
     .columns = topics, .heading = "The queue"},
    {"topics show", "TOPIC", "show a topic's settings and numbers", "topics show orders", NULL, SHOWN, operator_call,
     .method = "GET", .path = "/v1/topics/{}", .missing = no_topic},
    {"topics groups", "TOPIC", "list a topic's consumer groups", "topics groups orders", NULL, SHOWN, operator_call,
     .path = "/v1/topics/{}/groups", .columns = groups, .missing = no_topic},
    {"topics peek", "TOPIC", "show a topic's messages, and take none", "topics peek orders --limit 3", NULL,
     LISTED | WITH(FROM), operator_peek, .columns = messages, .missing = no_topic},
    {"topics publish", "TOPIC MESSAGE", "put a message into a topic", "topics publish orders 'a test'", NULL, SHOWN,
     operator_publish, .path = "/v1/topics/{}/messages", .missing = no_topic},
    {"topics receive", "TOPIC GROUP", "take messages as a consumer: print and acknowledge them",
     "topics receive orders billing --max 10", NULL, SHOWN | WITH(MAX), operator_receive, .columns = messages,
     .missing = no_topic},
    {"topics dead", "TOPIC GROUP", "list a group's dead letters: messages that nobody could handle",
     "topics dead orders billing", NULL, LISTED, operator_call, .path = "/v1/topics/{}/groups/{}/dead-letters",
     .columns = dead_letters, .missing = no_group},
    {"topics redrive", "TOPIC GROUP", "deliver a group's dead letters again", "topics redrive orders billing --max 100",
     NULL, SHOWN | WITH(MAX), operator_redrive, .path = "/v1/topics/{}/groups/{}/dead-letters/redrive",
     .missing = no_group},
    {"topics purge", "TOPIC [GROUP]", "skip all messages that are in a topic now", "topics purge orders",
     "Each group, or the one that is named, begins behind all that is there. The topic keeps its settings.", ASKED,
     operator_purge, .missing = no_group},
    {"topics delete", "TOPIC", "delete a topic with all that is in it", "topics delete orders", NULL, ASKED,
     operator_call, .method = "DELETE", .path = "/v1/topics/{}", .question = "{} and all that is in it is erased.",
     .done = "{} is deleted", .missing = no_topic},
    {"groups", "TOPIC", "as topics groups, with columns of fixed width", "groups orders", NULL, SHOWN,
     operator_compat_groups},
    {"peek", "TOPIC", "as topics peek, with columns of fixed width", "peek orders --limit 3", NULL, LISTED | WITH(FROM),
     operator_compat_peek},
    {"redrive", "TOPIC GROUP", "as topics redrive, with the response as JSON", "redrive orders billing --max 100", NULL,
     NODE | WITH(MAX), operator_compat_redrive},

    {"spaces", "", "list all communities, the newest first", "spaces", NULL, LISTED, operator_call,
     .path = "/v1/cluster/spaces", .columns = spaces, .heading = "Communities"},
    {"spaces show", "ID", "show a community", "spaces show 01a3185c-4ffb-0010-0000-8000", NULL, SHOWN, operator_call,
     .method = "GET", .path = "/v1/cluster/spaces/{}", .missing = no_space},
    {"spaces quota", "ID", "show how much a community has, and may have", "spaces quota 01a3185c-4ffb-0010-0000-8000",
     "To give it quotas of its own: belfry api PUT /v1/spaces/ID/quota\n"
     "  '{\"members\":5000,\"channels\":50,\"messages\":1000000,\"file_mib\":20000}'",
     SHOWN, operator_call, .method = "GET", .path = "/v1/spaces/{}/quota", .missing = no_space},
    {"spaces export", "ID FILE", "write all that is in a community to a file, to move it",
     "spaces export 01a3185c-4ffb-0010-0000-8000 garden.space",
     "The file is not encrypted, and has what is said in all channels, also in hidden ones.", NODE,
     operator_space_export, .missing = no_space,
     .conflict = "rights in the community changed while it was read, or it is still being imported; export again"},
    {"spaces people", "FILE", "list the people of such a file, to say who they are here",
     "spaces people garden.space > garden.people",
     "Write their usernames into the list. With --same-names those that an account has here stand there already.",
     NODE | WITH(SAME_NAMES), operator_space_people},
    {"spaces import", "FILE PEOPLE", "make a community of such a file, with that list",
     "spaces import garden.space garden.people",
     "Nobody sees it until all is there. After a break the same command goes on, and nothing comes twice.", NODE,
     operator_space_import, .missing = "the community was deleted meanwhile, or this node is of an older release",
     .conflict = "this community is here from another file, or with other people; belfry spaces delete makes way"},
    {"spaces delete", "ID", "delete a community with all that is in it", "spaces delete 01a3185c-4ffb-0010-0000-8000",
     NULL, ASKED, operator_call, .method = "DELETE", .path = "/v1/cluster/spaces/{}",
     .question = "The community and all that is in it is erased.", .done = "{} is deleted", .missing = no_space},

    {"backups", "", "show when the node last made a backup in its --backup-dir", "backups", NULL, SHOWN, operator_call,
     .method = "GET", .path = "/v1/cluster/backup", .heading = "Backups, data and keys", .conflict = no_backups},
    {"backups make", "", "have the node make a backup in its --backup-dir now", "backups make", NULL, SHOWN,
     operator_call, .method = "POST", .path = "/v1/cluster/backup", .conflict = no_backups},
    {"backups list", "DIR", "list the backups in a directory, or in s3://BUCKET/PREFIX",
     "backups list s3://backups/belfry",
     "Prints name, bytes and cluster. The cluster of a backup by release 0.1.0 is known only with --key-file.",
     WITH(KEY_FILE) | WITH(CLUSTER) | STORED, operator_backups},

    {"backup", "FILE", "back up the data in --data DIR; its node may run meanwhile",
     "backup today.backup --key-file key",
     "The backup is encrypted with the key. FILE may be a directory, s3://BUCKET/PREFIX, or - for standard output.",
     WITH(DATA) | WITH(KEY_FILE) | STORED, operator_backup},
    {"restore", "FILE", "make a new data directory out of a backup",
     "restore today.backup --key-file key --data /var/lib/belfry", places,
     WITH(DATA) | WITH(KEY_FILE) | WITH(WITH_LOG) | WITH(CLUSTER) | STORED, operator_restore},
    {"verify", "[FILE]", "look for damage in a backup, or in the data of a stopped node",
     "verify today.backup --key-file key", places, WITH(DATA) | WITH(KEY_FILE) | WITH(CLUSTER) | STORED,
     operator_verify},
    {"recover", "", "give up what is damaged in --data DIR, so that its node starts",
     "recover --data /var/lib/belfry --accept-loss", "Restoring a backup may keep more.",
     WITH(DATA) | WITH(ACCEPT_LOSS), operator_recover},
    {"migrate", "", "convert a stopped --data DIR that commit 173472af wrote", "migrate --data /var/lib/belfry",
     "The original files are kept in DIR/first-layout. After an interruption, run it again. In a cluster, stop all\n"
     "  members first and migrate each of them.",
     WITH(DATA), operator_migrate},
    {"secret", "FILE", "make a random key: a cluster's secret, or the key of backups", "secret backup.key",
     "Keep it where the backups are not.", 0, operator_secret},
    {0}};

const struct command_set operator_commands = {commands, operator_open, operator_close};
