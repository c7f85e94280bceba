belfry_module(USES node/modules/scripts)
