belfry_module(USES actors/auth actors/events actors/parcels actors/rotation actors/system)
