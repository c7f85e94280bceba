belfry_module(USES actors/auth)
