belfry_module(USES actors/queue node/exec)
