belfry_module(USES node/cli)

# Where `belfry drill` finds its Python files in an installation, from the directory of the binary.
include(GNUInstallDirs)
file(RELATIVE_PATH drill ${CMAKE_INSTALL_FULL_BINDIR} ${CMAKE_INSTALL_FULL_DATADIR}/belfry/drill)
set_source_files_properties(drill.c PROPERTIES COMPILE_DEFINITIONS BELFRY_DRILL_DIR="${drill}")
# And in the build directory.
file(CREATE_LINK ${PROJECT_SOURCE_DIR}/tools/lib ${PROJECT_BINARY_DIR}/drill-files SYMBOLIC)
