belfry_module(USES actors/auth actors/backfill actors/consistency actors/delegations actors/events actors/expiry
                   actors/files actors/imports actors/mail actors/messages actors/moves actors/people actors/presence
                   actors/push actors/queue actors/reminders actors/rotation actors/routing actors/schedules
                   actors/scripts actors/spaces actors/system actors/usage)
