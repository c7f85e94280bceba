belfry_module(USES actors/auth actors/calendar actors/events actors/files actors/messages actors/parcels actors/people
                   actors/presence actors/reminders actors/spaces)
