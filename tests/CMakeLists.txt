# Tests that look at the whole program; unit tests lie beside the code in src/.

# The rules of the text itself: layers, sizes, names (no library of ours is linked).
add_executable(tidy_test tidy/tidy_test.cc tidy/clustering_test.cc tidy/project_text.cc)
target_compile_definitions(tidy_test PRIVATE ALLOY_SOURCE_DIR="${CMAKE_SOURCE_DIR}")
# It reads all files many times, which takes minutes without optimisation.
target_compile_options(tidy_test PRIVATE -O2)
target_link_libraries(tidy_test PRIVATE fmt::fmt alloy_doctest_main)
add_test(NAME tidy COMMAND tidy_test)
set_tests_properties(tidy PROPERTIES TIMEOUT 1200 LABELS unit)

find_package(Python3 REQUIRED COMPONENTS Interpreter)
add_subdirectory(fuzz)
add_subdirectory(compile_fail)
add_subdirectory(interop)
add_subdirectory(language)
add_subdirectory(cluster)
add_subdirectory(outage)

# The runner of the recorded cases has tests of its own; `make conformance` runs the cases.
add_test(NAME conformance.runner COMMAND ${Python3_EXECUTABLE} -B -m unittest
         WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR}/conformance)
set_tests_properties(conformance.runner PROPERTIES TIMEOUT 300 LABELS conformance)

# The build itself: it configures a folder of its own, but compiles nothing.
add_test(NAME build COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/build_test.py -v)
set_tests_properties(build PROPERTIES TIMEOUT 600 LABELS build ENVIRONMENT "CXX=${CMAKE_CXX_COMPILER}")

# The script that takes over SNMP modules.
add_test(NAME snmp_modules COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/snmp_modules_test.py -v)
set_tests_properties(snmp_modules PROPERTIES TIMEOUT 300 LABELS build)

# Some unit tests can't run under sanitizers (base/system/is_sanitized.h), or take minutes there
# (base/testing/large_test.h). CI runs their files with the optimised code.
file(GLOB_RECURSE unit_test_files ${CMAKE_SOURCE_DIR}/src/*_test.cc)
set(unsanitized)
foreach(file ${unit_test_files})
  file(STRINGS ${file} found REGEX "is_sanitized|large_test" LIMIT_COUNT 1)
  if(found)
    list(APPEND unsanitized ${file})
  endif()
endforeach()
if(CMAKE_BUILD_TYPE STREQUAL "Release")
  set(sources)
  foreach(file ${unsanitized} ${CMAKE_SOURCE_DIR}/src/values/evaluation_test.cc)
    cmake_path(RELATIVE_PATH file BASE_DIRECTORY ${CMAKE_SOURCE_DIR}/src)
    # Files of different folders may use the same names, so each is compiled by itself.
    alloy_write_joined(sources unsanitized_test ${file})
  endforeach()
  add_executable(unsanitized_test ${sources})
  target_link_libraries(unsanitized_test PRIVATE alloy_app alloy_doctest_main)
  alloy_use_pch(unsanitized_test pch_component)
  add_test(NAME unsanitized COMMAND unsanitized_test)
  set_tests_properties(unsanitized PROPERTIES TIMEOUT 1200 LABELS unsanitized PROCESSORS 3 COST 200)
endif()

get_property(unit_programs GLOBAL PROPERTY ALLOY_TEST_PROGRAMS)
add_custom_target(unit_tests DEPENDS tidy_test ${unit_programs})

# Brokers for e2e/kafka_test.py.
add_executable(kafka_mock_cluster e2e/kafka_mock_cluster.cc)
target_link_libraries(kafka_mock_cluster PRIVATE rdkafka)

add_custom_target(e2e_programs DEPENDS alloy kafka_mock_cluster note_syncs outage_peer)

if(NOT ALLOY_FUZZERS)
  # CI's linter waits for this file (.ci/run).
  add_custom_target(mark_built COMMAND ${CMAKE_COMMAND} -E touch ${CMAKE_BINARY_DIR}/built)
  add_dependencies(mark_built unit_tests fuzz_corpus e2e_programs)
endif()

if(CMAKE_BUILD_TYPE STREQUAL "Release" AND ALLOY_HARDEN)
  add_test(NAME hardening COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/hardening_test.py
                                  $<TARGET_FILE:alloy>)
  set_tests_properties(hardening PROPERTIES LABELS build)
endif()

# Against real peers from Debian's packages. Each file is one story and finds its own free ports.
file(GLOB stories CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR}/e2e e2e/*_test.py)
foreach(story ${stories})
  string(REPLACE "_test.py" "" name ${story})
  add_test(NAME e2e.${name} COMMAND ${Python3_EXECUTABLE} -B -m unittest -v ${name}_test
           WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR}/e2e)
  # ctest's "processors" are thirds of an ordinary story here (scripts/test).
  set_tests_properties(e2e.${name} PROPERTIES LABELS e2e TIMEOUT 1200 PROCESSORS 3
    ENVIRONMENT "ALLOY=$<TARGET_FILE:alloy>;OUTAGE_PEER=$<TARGET_FILE:outage_peer>")
endforeach()
# These judge by when something happened, or by how much memory was needed for it: they run alone.
set_tests_properties(e2e.log_torture e2e.many_components e2e.otlp_torture e2e.outage e2e.overload
  e2e.totals_trial PROPERTIES PROCESSORS 9)
# These compute for less than a fifth of their time.
set_tests_properties(e2e.changed_logs e2e.cluster e2e.cluster_outage e2e.health e2e.kafka e2e.kafka_receiver
  e2e.kubernetes e2e.mixed_totals e2e.module_changes e2e.open_lines e2e.remote_write e2e.remotecfg
  e2e.retried_requests e2e.silent_connections e2e.singletons e2e.stores e2e.totals e2e.two_customers
  e2e.two_servers PROPERTIES PROCESSORS 1)
# The longest ones start first, so that none of them runs on after all others.
set_tests_properties(e2e.pattern_caches e2e.standing_memory e2e.texts e2e.totals e2e.two_customers
  PROPERTIES COST 200)
# Both fetch the same packages into build/sdks.
set_tests_properties(e2e.otlp e2e.otlp_torture PROPERTIES RESOURCE_LOCK sdks)
# Without pages there is nothing to see.
get_property(has_pages GLOBAL PROPERTY ALLOY_HAS_PAGES)
if(NOT has_pages)
  set_tests_properties(e2e.pages e2e.many_components PROPERTIES DISABLED TRUE)
endif()
