# Links the test hooks (hooks.h) into the binaries that only tests run. The core library is the shipped one.
add_library(test_hooks OBJECT EXCLUDE_FROM_ALL tests/hooks/hooks.c tests/hooks/advance.c tests/hooks/settle.c)
target_compile_options(test_hooks PRIVATE ${BELFRY_WARNINGS})
target_link_libraries(test_hooks PUBLIC belfry_core)
foreach(symbol node_start node_stop request_handler stamp_now clocks_open listener_shown)
  target_link_options(test_hooks INTERFACE LINKER:--wrap=${symbol})
endforeach()

target_link_libraries(belfry_waits PRIVATE test_hooks)
target_link_libraries(belfry_next PRIVATE test_hooks)
if(BELFRY_SANITIZE) # never shipped
  target_link_libraries(belfry PRIVATE test_hooks)
else()
  add_executable(belfry_hooks node/main.c)
  target_compile_options(belfry_hooks PRIVATE ${BELFRY_WARNINGS})
  target_link_libraries(belfry_hooks PRIVATE test_hooks)
endif()
