belfry_module(USES actors/auth actors/queue)
