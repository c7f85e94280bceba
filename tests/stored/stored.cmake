# belfry_replay replays a stored log with today's reducers, for the suites stored_bytes and spending.
belfry_program(belfry_replay stored/replay.c stored/layout.c stored/spending.c)
target_link_options(belfry_replay PRIVATE LINKER:--wrap=field_pack,--wrap=field_unpack)

# Instrumented copies of the sources that spend (spending.h). The linker prefers them to those in the libraries.
execute_process(COMMAND grep -rlE --include=*.c --exclude=*_test.c
                        "\\b(budget_spend|queue_spend_on_group|(queue|run|pick|search)(->|\\.)(moves|looked))|\\*looks \\+="
                        actors
                WORKING_DIRECTORY ${PROJECT_SOURCE_DIR} OUTPUT_VARIABLE BELFRY_SPENDERS COMMAND_ERROR_IS_FATAL ANY)
string(REGEX MATCHALL "[^\n]+" BELFRY_SPENDERS "${BELFRY_SPENDERS}")
list(SORT BELFRY_SPENDERS)
file(MAKE_DIRECTORY ${CMAKE_CURRENT_BINARY_DIR}/spending)
foreach(source ${BELFRY_SPENDERS})
  string(REPLACE / _ name ${source})
  set(copy ${CMAKE_CURRENT_BINARY_DIR}/spending/${name})
  add_custom_command(OUTPUT ${copy}
                     COMMAND sed -E -z -f tests/stored/spending.sed
                             -e "s|^|#include \"tests/stored/spending.h\"\\n#line 1 \"${source}\"\\n|" ${source} > ${copy}
                     DEPENDS ${PROJECT_SOURCE_DIR}/${source} ${CMAKE_CURRENT_LIST_DIR}/spending.sed
                     WORKING_DIRECTORY ${PROJECT_SOURCE_DIR} VERBATIM)
  target_sources(belfry_replay PRIVATE ${copy})
  set_source_files_properties(${copy} PROPERTIES COMPILE_OPTIONS -O0) # optimising takes longer than the replays
endforeach()
