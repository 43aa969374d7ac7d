# The build lists folders, never files: a new .cc, _test.cc or component folder is picked up by itself.
cmake_minimum_required(VERSION 3.25)
file(STRINGS VERSION own_version)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS VERSION)
project(alloy VERSION ${own_version} LANGUAGES C CXX)

if(NOT CMAKE_CXX_COMPILER_ID STREQUAL "Clang" AND
   NOT (CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND CMAKE_CXX_COMPILER_VERSION VERSION_GREATER_EQUAL 13))
  message(FATAL_ERROR "clang 19 or gcc >= 13 is needed: gcc 12 miscompiles lambdas and aggregates "
                      "built inside a co_await operand (docs/dependencies.md)")
endif()

list(APPEND CMAKE_MODULE_PATH ${CMAKE_SOURCE_DIR}/cmake)
include(Options)
include(Dependencies)
include(Layers)

enable_testing()
add_subdirectory(src)
add_subdirectory(web)
add_subdirectory(tests)
add_subdirectory(docs)
if(ALLOY_BENCHMARKS)
  add_subdirectory(bench)
endif()
