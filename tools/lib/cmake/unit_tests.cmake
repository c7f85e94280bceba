# Builds the unit tests. Linking one takes longer than running it, so most are linked into one program, shared_tests,
# and ctest runs `shared_tests NAME` for each, in a process of its own. The target NAME still builds a test alone, from
# the same object, and `ctest -C alone` then has it as NAME_alone.

function(belfry_test_program name)
  belfry_program(${name} ${ARGN})
  if(CMAKE_BUILD_TYPE STREQUAL "Release") # each program would get a copy of the modules' debug information
    target_link_options(${name} PRIVATE LINKER:--strip-debug)
  endif()
  if(MOLD_WORKS) # the other cores are building other tests
    target_link_options(${name} PRIVATE LINKER:--no-threads)
  endif()
  target_link_libraries(${name} PRIVATE belfry_support)
endfunction()

# A test stays apart if it would change what the others run, or needs further objects: if it defines a global symbol
# (a wrapper, a function of libc, `kinds`), has a main with arguments, or includes a model or libical.
function(belfry_test_can_share source out)
  file(STRINGS ${source} lines REGEX "^[a-z_].*[(=]|^#include .(tests/(queue_|sim/)|libical)")
  string(REGEX REPLACE "[][\\]" "" lines "${lines}") # these would join the list's items
  list(FILTER lines INCLUDE REGEX "^[a-z_#]")
  list(FILTER lines EXCLUDE REGEX "^(static|typedef|_Static_assert|enum [a-z_ ]*{|int main\\(void\\))")
  string(COMPARE EQUAL "${lines}" "" can_share)
  set(${out} ${can_share} PARENT_SCOPE)
endfunction()

# belfry_tests(source...): a cmocka test for each, named after its path. A test may use any module.
function(belfry_tests)
  if(NOT BUILD_TESTING)
    return()
  endif()
  foreach(source ${ARGN})
    file(RELATIVE_PATH name ${PROJECT_SOURCE_DIR} ${source})
    string(REGEX REPLACE "\\.c$" "" name ${name})
    string(MAKE_C_IDENTIFIER ${name} name)
    belfry_test_can_share(${source} can_share)
    if(can_share)
      set(compiled ${name}_object)
      set(command shared_tests ${name})
      add_library(${compiled} OBJECT ${source})
      target_compile_options(${compiled} PRIVATE ${BELFRY_WARNINGS} -Dmain=${name}_main)
      target_link_libraries(${compiled} PRIVATE belfry_support)
      belfry_test_program(${name} EXCLUDE_FROM_ALL $<TARGET_OBJECTS:${compiled}>)
      target_link_options(${name} PRIVATE LINKER:--defsym=main=${name}_main)
      set_property(GLOBAL APPEND PROPERTY BELFRY_SHARED_TESTS ${name})
    else()
      set(compiled ${name})
      set(command ${name})
      belfry_test_program(${name} ${source})
      add_dependencies(unit_tests ${name})
    endif()
    # Optimising a test takes longer than running it, but for those with a model of a whole feature.
    if(NOT name MATCHES "^actors_(queue_queue|messages_account_model)_test$")
      target_compile_options(${compiled} PRIVATE -O0)
    endif()
    target_compile_options(${compiled} PRIVATE $<$<CONFIG:Release>:-g0>)
    if(name MATCHES "_ical_test$")
      target_link_libraries(${name} PRIVATE ${LIB_ICAL})
    endif()
    add_test(NAME ${name} COMMAND ${command} WORKING_DIRECTORY ${PROJECT_BINARY_DIR})
    add_test(NAME ${name}_alone COMMAND ${name} CONFIGURATIONS alone WORKING_DIRECTORY ${PROJECT_BINARY_DIR})
  endforeach()
endfunction()

# Call this after the last belfry_tests.
function(belfry_link_shared_tests)
  get_property(names GLOBAL PROPERTY BELFRY_SHARED_TESTS)
  list(TRANSFORM names REPLACE ".+" "$<TARGET_OBJECTS:\\0_object>" OUTPUT_VARIABLE objects)
  belfry_test_program(shared_tests ${PROJECT_SOURCE_DIR}/tests/shared_tests.c ${objects})
  target_link_options(shared_tests PRIVATE LINKER:--export-dynamic)
  target_link_libraries(shared_tests PRIVATE ${CMAKE_DL_LIBS})
  add_dependencies(unit_tests shared_tests)
endfunction()
