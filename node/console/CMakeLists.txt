belfry_module(USES node/api)

# The console's files are a part of the binary. Preact and htm are one module, which tools/deps gets from npm.
set(HTM_DIRS $ENV{HOME}/.cache/belfry/htm-3.1.1)
if(DEFINED ENV{XDG_CACHE_HOME})
  list(PREPEND HTM_DIRS $ENV{XDG_CACHE_HOME}/belfry/htm-3.1.1)
endif()
find_file(HTM_PREACT preact.js PATHS ${HTM_DIRS} NO_DEFAULT_PATH)
if(NOT HTM_PREACT)
  message(FATAL_ERROR "htm 3.1.1 is missing: run tools/deps")
endif()
# So it gets those that the console loads on demand.
list(TRANSFORM HTM_DIRS REPLACE "htm-[0-9.]+$" "console-1" OUTPUT_VARIABLE ON_DEMAND_DIRS)
unset(CONSOLE_LIBRARIES CACHE) # a new version has another directory
find_path(CONSOLE_LIBRARIES chrono.js PATHS ${ON_DEMAND_DIRS} NO_DEFAULT_PATH)
if(NOT CONSOLE_LIBRARIES)
  message(FATAL_ERROR "The console's libraries are missing: run tools/deps")
endif()
file(GLOB ON_DEMAND ${CONSOLE_LIBRARIES}/*.js ${CONSOLE_LIBRARIES}/*.json)
find_file(QRCODE_JS qrcode.js PATHS /usr/share/nodejs/qrcode-generator REQUIRED)
file(GLOB BELFRY_CONSOLE CONFIGURE_DEPENDS web/*)
list(APPEND BELFRY_CONSOLE ${QRCODE_JS} ${ON_DEMAND})
add_custom_command(OUTPUT ${CMAKE_BINARY_DIR}/console_files.c
                   COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/embed ${CMAKE_BINARY_DIR}/console_files.c ${HTM_PREACT} ${BELFRY_CONSOLE}
                   DEPENDS embed ${HTM_PREACT} ${BELFRY_CONSOLE} VERBATIM)
target_sources(belfry_node_console PRIVATE ${CMAKE_BINARY_DIR}/console_files.c)
