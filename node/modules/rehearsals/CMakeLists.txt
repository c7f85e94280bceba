belfry_module(USES node/exec)
