belfry_module(USES node/partition)
if(BUILD_TESTING)
  foreach(symbol gettid log_writer_stats log_writer_probe state_writer_stats state_writer_has_failed damage_any
                 durable_failed partition_lag members_of_partition peers_reach peers_list_missing health_log_own
                 health_log_peer)
    target_link_options(node_membership_health_test PRIVATE LINKER:--wrap=${symbol})
  endforeach()
endif()
