belfry_module(USES actors/auth actors/events actors/files actors/imports actors/messages actors/people actors/presence
                   actors/push actors/queue actors/reminders actors/spaces actors/system LIBRARIES ${LIB_MD})
