belfry_module(USES actors/auth actors/events actors/system)
