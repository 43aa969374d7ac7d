# Clusters in virtual time.
add_executable(cluster_simulation_test
               simulation.cc simulation_test.cc load_simulation.cc load_simulation_test.cc)
target_include_directories(cluster_simulation_test PRIVATE ${CMAKE_SOURCE_DIR}/tests)
target_link_libraries(cluster_simulation_test PRIVATE alloy_cluster alloy_doctest_main)
alloy_use_pch(cluster_simulation_test)
add_test(NAME cluster.simulation COMMAND cluster_simulation_test)
# It takes long, so it starts first.
set_tests_properties(cluster.simulation PROPERTIES TIMEOUT 1200 LABELS unit COST 200)
set_property(GLOBAL APPEND PROPERTY ALLOY_TEST_PROGRAMS cluster_simulation_test)

# Prints how clusters of up to 1,000 nodes behave (argument: the share of packets lost).
add_executable(cluster_scale EXCLUDE_FROM_ALL simulation.cc scale.cc)
target_include_directories(cluster_scale PRIVATE ${CMAKE_SOURCE_DIR}/tests)
target_link_libraries(cluster_scale PRIVATE alloy_cluster)
alloy_use_pch(cluster_scale)

# Prints how 1,000 nodes share a million targets by load.
add_executable(cluster_load_scale EXCLUDE_FROM_ALL load_simulation.cc load_scale.cc)
target_include_directories(cluster_load_scale PRIVATE ${CMAKE_SOURCE_DIR}/tests)
target_link_libraries(cluster_load_scale PRIVATE alloy_cluster)
alloy_use_pch(cluster_load_scale)
