belfry_module(USES node/base)
