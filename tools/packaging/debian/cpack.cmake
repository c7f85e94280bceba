# How CPack makes the Debian package of an install. tools/package adds the build, the version and the dependencies.
set(CPACK_GENERATOR DEB)
set(CPACK_CMAKE_GENERATOR Ninja) # whatever the build has: with Makefiles, CPack would first build all tests
set(CPACK_SET_DESTDIR ON)
set(CPACK_INSTALL_PREFIX /usr)
set(CPACK_STRIP_FILES ON)
set(CPACK_PACKAGE_NAME belfry)
set(CPACK_PACKAGE_FILE_NAME belfry)
set(CPACK_PACKAGE_DESCRIPTION_SUMMARY "accounts, reminders, messages and a queue over HTTP")
set(CPACK_PACKAGE_DESCRIPTION "Start the same program on several machines, and they are a cluster, which
goes on when machines fail. There is no database, broker or load balancer
to run beside it.")
set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)
set(CPACK_DEBIAN_PACKAGE_RELEASE 1)
set(CPACK_DEBIAN_PACKAGE_SECTION net)
set(CPACK_DEBIAN_PACKAGE_SUGGESTS python3) # for belfry drill
set(CPACK_DEBIAN_PACKAGE_CONTROL_STRICT_PERMISSION ON)
set(CPACK_PRE_BUILD_SCRIPTS ${CMAKE_CURRENT_LIST_DIR}/no-conffile.cmake)
foreach(name postinst postrm prerm)
  list(APPEND CPACK_DEBIAN_PACKAGE_CONTROL_EXTRA ${CMAKE_CURRENT_LIST_DIR}/${name})
endforeach()
