belfry_module(USES actors/reminders actors/spaces)
