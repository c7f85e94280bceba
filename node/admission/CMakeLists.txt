belfry_module(USES node/loop)
