belfry_module(USES node/exec LIBRARIES ${LIB_SECCOMP})
target_link_libraries(belfry_node_modules_scripts PRIVATE ${LIB_LUA}) # its headers have a folder of their own
