belfry_module(USES node/data node/modules/files)
