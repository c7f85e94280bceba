belfry_module(USES node/peers)
