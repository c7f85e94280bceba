belfry_module(USES node/codec storage LIBRARIES ${LIB_RAFT} ${LIB_CRYPTO})
if(BELFRY_SANITIZE MATCHES "address|fuzz") # clang does not define __SANITIZE_ADDRESS__
  set_property(SOURCE link_test.c APPEND PROPERTY COMPILE_DEFINITIONS BELFRY_ASAN)
endif()
