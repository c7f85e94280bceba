# What `cmake --install` installs. The Debian package is this, with the prefix /usr (tools/package).
include(GNUInstallDirs)
install(TARGETS belfry)
install(DIRECTORY docs TYPE DOC)
install(FILES tools/packaging/debian/completion.bash DESTINATION ${CMAKE_INSTALL_DATADIR}/bash-completion/completions RENAME belfry)
install(FILES tools/packaging/monitoring/belfry.rules.yml tools/packaging/monitoring/dashboard.json
        tools/packaging/monitoring/prometheus.yml tools/packaging/monitoring/alertmanager.yml
        DESTINATION ${CMAKE_INSTALL_DATADIR}/belfry/monitoring)
install(DIRECTORY tools/packaging/turn DESTINATION ${CMAKE_INSTALL_DATADIR}/belfry)
install(DIRECTORY tools/packaging/recipes DESTINATION ${CMAKE_INSTALL_DATADIR}/belfry USE_SOURCE_PERMISSIONS)
install(DIRECTORY tools/packaging/container/ DESTINATION ${CMAKE_INSTALL_DATADIR}/belfry/recipes/kubernetes
        USE_SOURCE_PERMISSIONS PATTERN Containerfile* EXCLUDE PATTERN compose.yaml EXCLUDE)
install(FILES bench/jmeter/reminders.jmx bench/jmeter/jmeter.bsh DESTINATION ${CMAKE_INSTALL_DATADIR}/belfry/jmeter)
install(PROGRAMS bench/jmeter/run DESTINATION ${CMAKE_INSTALL_DATADIR}/belfry/jmeter)
# What `belfry drill` runs.
install(FILES tools/lib/belfry_drill.py DESTINATION ${CMAKE_INSTALL_DATADIR}/belfry/drill)
install(DIRECTORY tools/lib/harness tools/lib/rig DESTINATION ${CMAKE_INSTALL_DATADIR}/belfry/drill
        FILES_MATCHING PATTERN *.py PATTERN simulation EXCLUDE PATTERN __pycache__ EXCLUDE)

# The rest depends on the prefix, which `cmake --install --prefix` may change, or on what the binary prints.
string(CONFIGURE [[
  cmake_path(ABSOLUTE_PATH CMAKE_INSTALL_PREFIX NORMALIZE OUTPUT_VARIABLE prefix)
  set(root "${prefix}")
  if(prefix MATCHES "^/usr/?$") # /etc and /lib/systemd
    set(root /)
  endif()
  cmake_path(APPEND prefix "@CMAKE_INSTALL_BINDIR@" belfry OUTPUT_VARIABLE binary)
  cmake_path(APPEND prefix "@CMAKE_INSTALL_MANDIR@" man1 OUTPUT_VARIABLE man)
  cmake_path(APPEND prefix "@CMAKE_INSTALL_DOCDIR@" OUTPUT_VARIABLE doc)
  cmake_path(APPEND prefix "@CMAKE_INSTALL_DATADIR@" belfry OUTPUT_VARIABLE share)
  cmake_path(APPEND root "@CMAKE_INSTALL_SYSCONFDIR@" belfry OUTPUT_VARIABLE etc)
  cmake_path(APPEND root lib/systemd/system OUTPUT_VARIABLE units)

  string(RANDOM LENGTH 12 made) # installs may run side by side
  set(made "@PROJECT_BINARY_DIR@/install-${made}")
  execute_process(COMMAND "@PROJECT_SOURCE_DIR@/tools/lib/cmake/install-files" "$<TARGET_FILE:belfry>" "${binary}" "${etc}" "${made}"
                          @CMAKE_CROSSCOMPILING_EMULATOR@ COMMAND_ERROR_IS_FATAL ANY)
  if(EXISTS "${made}/belfry.1.gz")
    file(INSTALL "${made}/belfry.1.gz" "${made}/belfry-serve.1.gz" DESTINATION "${man}")
  endif()
  file(INSTALL "${made}/changelog.gz" DESTINATION "${doc}")
  file(INSTALL "${made}/belfry.service" DESTINATION "${units}")
  file(INSTALL "${made}/belfry.conf" DESTINATION "${share}")
  if(EXISTS "$ENV{DESTDIR}${etc}/belfry.conf")
    message(STATUS "Keeping: $ENV{DESTDIR}${etc}/belfry.conf")
  else()
    file(INSTALL "${made}/belfry.conf" DESTINATION "${etc}")
  endif()
  file(REMOVE_RECURSE "${made}")
]] generated_files @ONLY)
install(CODE "${generated_files}")
