belfry_module(USES actors/auth actors/spaces LIBRARIES ${LIB_Z})
