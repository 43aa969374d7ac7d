# Our protocols against recordings and implementations of others.
add_executable(cluster_vectors_test
  cluster/vectors.cc cluster/ring_vectors_test.cc
  cluster/scenario_vectors_test.cc cluster/wire_vectors_test.cc
  cluster/key_vectors_test.cc cluster/session_vectors_test.cc)
target_include_directories(cluster_vectors_test PRIVATE ${CMAKE_SOURCE_DIR}/tests)
target_compile_definitions(cluster_vectors_test PRIVATE
  ALLOY_VECTORS="${CMAKE_CURRENT_SOURCE_DIR}/cluster/vectors")
target_link_libraries(cluster_vectors_test PRIVATE alloy_loki alloy_components_shared alloy_cluster
  simdjson::simdjson alloy_doctest_main)
alloy_use_pch(cluster_vectors_test)
add_test(NAME interop.cluster_vectors COMMAND cluster_vectors_test)
set_tests_properties(interop.cluster_vectors PROPERTIES TIMEOUT 600 LABELS unit)
set_property(GLOBAL APPEND PROPERTY ALLOY_TEST_PROGRAMS cluster_vectors_test)

# Five of our nodes in a network of slow, lossy and broken links (the long form is below).
add_test(NAME cluster.network
         COMMAND ${Python3_EXECUTABLE} -B -m unittest -v cluster_network_test
         WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR}/ckit)
set_tests_properties(cluster.network PROPERTIES LABELS e2e TIMEOUT 1800 PROCESSORS 3
  ENVIRONMENT "ALLOY=$<TARGET_FILE:alloy>;QUICK=1")

# This uses a recording of the Collector; `make interop` runs the real one.
add_test(NAME e2e.collector_recording COMMAND ${Python3_EXECUTABLE} -B -m unittest -v comparison_test settings_test
         WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR}/collector)
set_tests_properties(e2e.collector_recording PROPERTIES LABELS e2e TIMEOUT 1200 PROCESSORS 3
  ENVIRONMENT "ALLOY=$<TARGET_FILE:alloy>")

# The language against the original's Go module, on random programs (fetches the module once).
add_executable(syntax_peer syntax_peer.cc)
target_include_directories(syntax_peer PRIVATE ${CMAKE_SOURCE_DIR}/tests)
target_link_libraries(syntax_peer PRIVATE alloy_values)
alloy_use_pch(syntax_peer)
# Our gRPC against the original's library (fetches the modules once).
add_executable(grpc_peer grpc_peer.cc)
target_link_libraries(grpc_peer PRIVATE alloy_net)
alloy_use_pch(grpc_peer)
# OTTL against the original's Go module, on random statements (fetches the modules once).
add_executable(ottl_peer ottl_peer.cc)
target_link_libraries(ottl_peer PRIVATE alloy_ottl)
alloy_use_pch(ottl_peer)
find_program(GO go)
if(GO)
  add_test(NAME interop.ottl COMMAND ${GO} test -count=1 ./...
           WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR}/ottl)
  set_tests_properties(interop.ottl PROPERTIES TIMEOUT 600 LABELS interop
    ENVIRONMENT "OTTL_PEER=$<TARGET_FILE:ottl_peer>")
  add_test(NAME interop.grpc COMMAND ${GO} test -count=1 ./...
           WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR}/grpc)
  set_tests_properties(interop.grpc PROPERTIES TIMEOUT 300 LABELS interop
    ENVIRONMENT "GRPC_PEER=$<TARGET_FILE:grpc_peer>")
  add_test(NAME interop.syntax COMMAND ${GO} test -count=1 ./...
           WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR}/syntax)
  set_tests_properties(interop.syntax PROPERTIES TIMEOUT 300 LABELS interop
    ENVIRONMENT "SYNTAX_PEER=$<TARGET_FILE:syntax_peer>")
  # Nodes on the original's own cluster library (fetches the modules once), together with ours.
  set(ckit_node ${CMAKE_BINARY_DIR}/bin/ckit_node)
  add_test(NAME interop.ckit_build COMMAND ${GO} build -o ${ckit_node} .
           WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR}/ckit)
  set_tests_properties(interop.ckit_build PROPERTIES LABELS interop TIMEOUT 300
    FIXTURES_SETUP ckit_node)
  add_test(NAME interop.mixed_cluster COMMAND ${Python3_EXECUTABLE} -B -m unittest -v mixed_cluster_test
           WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR}/ckit)
  set_tests_properties(interop.mixed_cluster PROPERTIES LABELS interop TIMEOUT 400
    FIXTURES_REQUIRED ckit_node ENVIRONMENT "ALLOY=$<TARGET_FILE:alloy>;CKIT_NODE=${ckit_node}")
  add_test(NAME interop.cluster_network
           COMMAND ${Python3_EXECUTABLE} -B -m unittest -v cluster_network_test
           WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR}/ckit)
  set_tests_properties(interop.cluster_network PROPERTIES LABELS interop TIMEOUT 1800
    FIXTURES_REQUIRED ckit_node
    ENVIRONMENT "ALLOY=$<TARGET_FILE:alloy>;CKIT_NODE=${ckit_node};TABLE=1")
endif()
