# CPack runs this on the staged files. The example configuration changes with each new setting, so as a conffile it would
# make dpkg ask a question at each upgrade, or fail in a script. The package leaves the file to postinst.
file(REMOVE ${CPACK_TEMPORARY_INSTALL_DIRECTORY}/etc/belfry/belfry.conf)
