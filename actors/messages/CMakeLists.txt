belfry_module(USES actors/auth actors/calendar actors/events actors/files actors/parcels actors/spaces actors/system)
