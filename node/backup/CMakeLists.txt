belfry_module(USES node/data node/exec)
if(BUILD_TESTING)
  target_link_options(node_backup_backup_drill_test PRIVATE LINKER:--wrap=backup_process_run)
endif()
