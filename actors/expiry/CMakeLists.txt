belfry_module(USES actors/events)
