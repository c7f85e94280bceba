/* The list of kinds: a new one has its header and a line here. The process checks at its start that all their numbers
 * fit together (kind_check.h). */
#include "actors/auth/auth.h"
#include "actors/backfill/backfill.h"
#include "actors/consistency/consistency.h"
#include "actors/delegations/delegations.h"
#include "actors/events/events.h"
#include "actors/expiry/expiry.h"
#include "actors/files/files.h"
#include "actors/imports/imports.h"
#include "actors/mail/mail.h"
#include "actors/messages/messages.h"
#include "actors/moves/moves.h"
#include "actors/people/people.h"
#include "actors/presence/presence.h"
#include "actors/push/push.h"
#include "actors/queue/queue.h"
#include "actors/reminders/reminders.h"
#include "actors/rotation/rotation.h"
#include "actors/routing/routing.h"
#include "actors/schedules/schedules.h"
#include "actors/scripts/scripts.h"
#include "actors/spaces/spaces.h"
#include "actors/system/system.h"
#include "actors/usage/usage.h"

#ifdef TEST_KIND /* one more, in a binary for tests alone (tests/waits, tests/next) */
extern const struct kind TEST_KIND;
#endif

const struct kind *const kinds[] = {
    &system_kind,    /* signing keys, revocations, members, the date */
    &auth_kind,      /* accounts, their names and sessions */
    &reminders_kind, /* reminders and tasks, what rings */
    &events_kind,    /* what accounts are told of; parcels between partitions */
    &queue_kind,     /* topics and their messages */
    &spaces_kind,    /* communities, their channels and members */
    &messages_kind,  /* posts on walls, and what is said in channels */
    &people_kind,    /* who follows whom, the home timeline */
    &presence_kind,  /* who is online, and who types */
    &files_kind,     /* files that messages show */
    &moves_kind,     /* communities that go to another cluster, or come from one */
    &mail_kind,      /* mails that wait for the mail server */
    &scripts_kind,   /* people's own programs */
    &imports_kind,   /* what came from other products' databases */
    &push_kind,      /* Web Push subscriptions, and notifications that wait for them */
    &delegations_kind,
    &backfill_kind,  /* indexes over data of earlier releases */
    &usage_kind,     /* what each account stores */
    &routing_kind,   /* everybody's events, published to a topic */
    &schedules_kind, /* messages that are published at recurring times */
    &rotation_kind,  /* re-encrypts stored secrets */
    &expiry_kind,    /* erases old responses and events */
    &consistency_kind,
#ifdef TEST_KIND
    &TEST_KIND,
#endif
    NULL,
};
