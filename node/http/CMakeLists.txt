belfry_module(USES node/codec node/net LIBRARIES llhttp ${LIB_NGHTTP2} ${LIB_WSLAY} ${LIB_MD} ${LIB_Z})
