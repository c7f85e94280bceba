belfry_module(USES node/exec node/modules/files node/modules/presence node/modules/remote_watch)

# The texts of /openapi.json are a part of the binary. They quote limits from these headers.
file(GLOB DESCRIPTIONS CONFIGURE_DEPENDS descriptions/*.ini ${PROJECT_SOURCE_DIR}/actors/*/limits.h)
list(APPEND DESCRIPTIONS ${PROJECT_SOURCE_DIR}/node/base/limits.h ${PROJECT_SOURCE_DIR}/actors/system/api_keys.h)
add_custom_command(OUTPUT ${CMAKE_BINARY_DIR}/openapi_sections.c
                   COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/descriptions/embed ${CMAKE_BINARY_DIR}/openapi_sections.c ${DESCRIPTIONS}
                   DEPENDS descriptions/embed ${DESCRIPTIONS} VERBATIM)
target_sources(belfry_node_api PRIVATE ${CMAKE_BINARY_DIR}/openapi_sections.c)
