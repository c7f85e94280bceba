belfry_module(USES node/exec LIBRARIES ${LIB_ZXCVBN})
