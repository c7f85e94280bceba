belfry_module(USES actors/system)
