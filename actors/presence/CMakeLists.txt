belfry_module(USES actors/auth actors/messages actors/people actors/spaces)
