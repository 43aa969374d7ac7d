# One fuzz target for each parser of outside input: <topic>/<thing>_fuzz.cc with seeds in corpus/<thing>/.
# The fuzz preset links each of them with libFuzzer, to search. Otherwise all of them are one program,
# since each contains the whole of Alloy. It replays the seeds and mutations of them as ordinary tests.
file(GLOB targets CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} */*_fuzz.cc)
set(libraries alloy_app alloy_components alloy_runtime alloy_wire alloy_queue)

if(ALLOY_FUZZERS)
  foreach(source ${targets})
    cmake_path(GET source STEM name)
    add_executable(${name} ${source})
    target_include_directories(${name} PRIVATE ${CMAKE_CURRENT_SOURCE_DIR})
    target_link_libraries(${name} PRIVATE ${libraries})
    target_link_options(${name} PRIVATE -fsanitize=fuzzer)
    alloy_use_pch(${name})
  endforeach()
  return()
endif()

set(declarations "")
set(entries "")
foreach(source ${targets})
  string(REGEX REPLACE "^.*/|_fuzz\\.cc$" "" thing ${source})
  # libFuzzer gives the entry points of all targets the same name.
  set_source_files_properties(${source} PROPERTIES COMPILE_DEFINITIONS LLVMFuzzerTestOneInput=fuzz_${thing})
  string(APPEND declarations "int fuzz_${thing}(const uint8_t* data, size_t size);\n")
  string(APPEND entries "    {\"${thing}\", fuzz_${thing}},\n")
  add_test(NAME fuzz.${thing}
           COMMAND fuzz_corpus ${thing} ${CMAKE_CURRENT_SOURCE_DIR}/corpus/${thing})
  set_tests_properties(fuzz.${thing} PROPERTIES TIMEOUT 600 LABELS fuzz)
endforeach()
# The longest one starts first, so that it doesn't run on after all others.
set_tests_properties(fuzz.convert PROPERTIES TIMEOUT 1200 COST 200)
add_test(NAME fuzz.memory_limit COMMAND fuzz_corpus --greedy)
set_tests_properties(fuzz.memory_limit PROPERTIES LABELS fuzz PASS_REGULAR_EXPRESSION "takes far more memory")
configure_file(targets.cc.in ${CMAKE_CURRENT_BINARY_DIR}/targets.cc @ONLY)

add_executable(fuzz_corpus corpus_main.cc ${CMAKE_CURRENT_BINARY_DIR}/targets.cc ${targets})
target_include_directories(fuzz_corpus PRIVATE ${CMAKE_CURRENT_SOURCE_DIR})
target_link_libraries(fuzz_corpus PRIVATE ${libraries})
alloy_use_pch(fuzz_corpus)
