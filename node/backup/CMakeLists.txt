belfry_module(USES node/data node/exec)
