# The other side of tests/e2e/outage_test.py.
add_executable(outage_peer ledger.cc exposition.cc outage_peer.cc)
target_include_directories(outage_peer PRIVATE ${CMAKE_SOURCE_DIR}/tests)
target_link_libraries(outage_peer PRIVATE alloy_net alloy_wire snappy)
alloy_use_pch(outage_peer)

# tests/e2e/simulated_disk.py loads this into the program. The options of programs don't fit it.
add_library(note_syncs MODULE note_syncs.cc)
set_target_properties(note_syncs PROPERTIES PREFIX "" COMPILE_OPTIONS "" LINK_OPTIONS ""
                      LIBRARY_OUTPUT_DIRECTORY ${CMAKE_RUNTIME_OUTPUT_DIRECTORY})
