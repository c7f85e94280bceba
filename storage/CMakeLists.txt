belfry_module(USES node/base LIBRARIES ${LIB_LMDB} ${LIB_ZSTD})
if(BELFRY_SANITIZE MATCHES "address|fuzz") # clang does not define __SANITIZE_ADDRESS__
  set_property(SOURCE state_rows.c APPEND PROPERTY COMPILE_DEFINITIONS BELFRY_ASAN)
endif()
if(BUILD_TESTING)
  foreach(symbol page_cache_has page_cache_advise page_cache_load)
    target_link_options(storage_read_ahead_test PRIVATE LINKER:--wrap=${symbol})
  endforeach()
endif()
