# belfry_planted: the product with the bugs of bugs.c, for the chaos drill and the simulation. Built only when named.
belfry_program(belfry_planted EXCLUDE_FROM_ALL ../node/main.c planted/bugs.c $<TARGET_OBJECTS:group_guards>)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS planted/bugs.c)
file(STRINGS planted/bugs.c PLANTED_HOOKS REGEX "^HOOK\\(")
string(REGEX MATCHALL "[a-z_]+" PLANTED_SYMBOLS "${PLANTED_HOOKS}")
foreach(symbol ${PLANTED_SYMBOLS})
  target_link_options(belfry_planted PRIVATE LINKER:--wrap=${symbol})
endforeach()
