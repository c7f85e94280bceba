belfry_module(LIBRARIES ${LIB_SODIUM} ${LIB_UTF8PROC} ${LIB_XXHASH} pthread m dl)
