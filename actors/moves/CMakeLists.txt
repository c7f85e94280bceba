belfry_module(USES actors/auth actors/files actors/messages actors/spaces)
