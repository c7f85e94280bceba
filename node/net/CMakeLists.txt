belfry_module(USES node/admission LIBRARIES ${LIB_SSL} ${LIB_CRYPTO})
