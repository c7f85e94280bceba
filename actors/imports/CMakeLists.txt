belfry_module(USES actors/auth actors/messages actors/people actors/reminders actors/spaces)
