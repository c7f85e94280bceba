belfry_module(USES node/codec LIBRARIES ${LIB_IDN2} ${LIB_MD} ${LIB_Z})
set_property(SOURCE versions.c APPEND PROPERTY COMPILE_DEFINITIONS BELFRY_VERSION="${BELFRY_VERSION}")
# The reminders are hot code in tests, so they are OPTIMISED.
file(GLOB reminders reminders/*.c)
set_source_files_properties(${reminders} PROPERTIES COMPILE_OPTIONS "")
