belfry_module(USES node/api)

# The console's files are a part of the binary: those of web/, and the libraries of libraries.json.
option(BELFRY_CONSOLE "Include the web console, which needs npm and esbuild" ON)
set(bundled ${PROJECT_BINARY_DIR}/console)
if(BELFRY_CONSOLE)
  find_program(ESBUILD esbuild)
  if(NOT ESBUILD)
    message(FATAL_ERROR "The console needs esbuild. Install it (on Debian: tools/deps), or set -DBELFRY_CONSOLE=OFF.")
  endif()
  set(BELFRY_DOWNLOADS "" CACHE PATH "Where npm's archives of the console's libraries are kept; empty: the user's cache")
  add_custom_command(OUTPUT ${bundled}/licences.txt
                     COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/bundle --esbuild=${ESBUILD} --downloads=${BELFRY_DOWNLOADS} ${bundled}
                     DEPENDS bundle libraries.json COMMENT "Bundling the console's libraries" VERBATIM)
  file(GLOB_RECURSE inputs CONFIGURE_DEPENDS web/*)
  list(APPEND inputs ${bundled}/licences.txt)
  set(folders ${CMAKE_CURRENT_SOURCE_DIR}/web ${bundled}/modules)
else()
  file(REMOVE_RECURSE ${bundled}) # tools/package would ship the licences
endif()
add_custom_command(OUTPUT ${CMAKE_BINARY_DIR}/console_files.c
                   COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/embed ${CMAKE_BINARY_DIR}/console_files.c ${folders}
                   DEPENDS embed ${inputs} ${bundled}.list VERBATIM)
target_sources(belfry_node_console PRIVATE ${CMAKE_BINARY_DIR}/console_files.c)
file(CONFIGURE OUTPUT ${bundled}.list CONTENT "${inputs}") # so that a deleted file leaves the binary
