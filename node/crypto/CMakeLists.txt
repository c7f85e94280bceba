belfry_module(USES node/codec LIBRARIES ${LIB_OATH} ${LIB_CRYPTO} ${LIB_CRYPT})
target_link_options(belfry_node_crypto INTERFACE LINKER:--wrap=mmap,--wrap=munmap,--undefined=__wrap_mmap) # hash_memory.h
if(BUILD_TESTING AND NOT LIB_SODIUM_STATIC) # --wrap does not reach the calls of a shared library
  set_tests_properties(node_crypto_hash_memory_test node_crypto_hash_memory_test_alone PROPERTIES DISABLED ON)
endif()
