belfry_module(USES actors/shared)
