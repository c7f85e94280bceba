belfry_module(USES actors LIBRARIES ${LIB_IDN2})
