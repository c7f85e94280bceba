belfry_module(USES actors/auth actors/calendar actors/events actors/parcels)
