# The commands and the wiring of every layer, and the program itself around them.
file(GLOB_RECURSE sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*.cc)
set(tests ${sources})
list(FILTER sources EXCLUDE REGEX "_test\\.cc$|/main\\.cc$")
list(FILTER tests INCLUDE REGEX "_test\\.cc$")
# The version changes with each commit, so it is compiled by itself.
list(FILTER sources EXCLUDE REGEX "/version\\.cc$")
alloy_join_sources(sources app ${sources})
add_library(alloy_app STATIC ${sources} version.cc)
target_include_directories(alloy_app PUBLIC ${CMAKE_SOURCE_DIR}/src)
# It uses parts of these two families, whatever components are chosen.
set(families alloy_prometheus alloy_loki)
target_link_libraries(alloy_app PUBLIC
  alloy_runtime alloy_components alloy_lsp alloy_convert alloy_pages ${families})
alloy_use_pch(alloy_app)

# Each build looks which commit it is made from.
add_custom_target(alloy_revision
  COMMAND ${CMAKE_COMMAND} -DFOLDER=${CMAKE_SOURCE_DIR} -DOUT=${CMAKE_BINARY_DIR}/revision/revision.inc
          -P ${CMAKE_SOURCE_DIR}/cmake/Revision.cmake
  BYPRODUCTS ${CMAKE_BINARY_DIR}/revision/revision.inc)
add_dependencies(alloy_app alloy_revision)
set_source_files_properties(version.cc PROPERTIES INCLUDE_DIRECTORIES ${CMAKE_BINARY_DIR}/revision
  COMPILE_DEFINITIONS "ALLOY_OWN_VERSION=\"${PROJECT_VERSION}\"")

add_executable(alloy main.cc)
target_link_libraries(alloy PRIVATE alloy_app)
alloy_use_pch(alloy)

if(tests)
  alloy_join_sources(tests app_test ${tests})
  add_executable(app_test ${tests})
  target_link_libraries(app_test PRIVATE alloy_app alloy_doctest_main)
  target_compile_definitions(app_test PRIVATE ALLOY_SOURCE_DIR="${CMAKE_SOURCE_DIR}")
  alloy_use_pch(app_test)
  add_test(NAME app COMMAND app_test)
  set_tests_properties(app PROPERTIES TIMEOUT 2400 LABELS unit)
  set_property(GLOBAL APPEND PROPERTY ALLOY_TEST_PROGRAMS app_test)
endif()
