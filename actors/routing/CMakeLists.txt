belfry_module(USES actors/auth actors/events actors/messages actors/queue actors/reminders)
