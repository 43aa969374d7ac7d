# Compiler settings that every target shares.
set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/bin)

option(ALLOY_WERROR "Treat warnings as errors" ON)
option(ALLOY_JOIN_SOURCES "Compile about a dozen files as one" ON)
option(ALLOY_BENCHMARKS "Build the benchmarks in bench/" OFF)
option(ALLOY_HARDEN "Build releases that stop at memory errors instead of going on (docs/protection.md)" ON)
option(ALLOY_FUZZERS "Link the fuzz targets against libFuzzer instead of the corpus loop" OFF)
set(ALLOY_SANITIZE "" CACHE STRING "Sanitizers, e.g. address,undefined or thread")

find_program(CCACHE ccache)
if(CCACHE)
  set(CMAKE_CXX_COMPILER_LAUNCHER ${CCACHE})
endif()

# Some libraries ask for it; a precompiled header serves only those who agree with it.
add_compile_options(-pthread)
add_compile_options(-Wall -Wextra -Wshadow -Wconversion -Wno-sign-conversion -Wno-missing-field-initializers)
if(ALLOY_WERROR)
  add_compile_options(-Werror)
endif()
if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
  # Lets ccache reuse a precompiled header whose content did not change.
  add_compile_options(-Xclang -fno-pch-timestamp)
  add_compile_options(-Wthread-safety)
  add_link_options(-fuse-ld=lld)
endif()
if(NOT CMAKE_SYSTEM_PROCESSOR MATCHES "x86_64|i.86")
  # Bytes and sums behave as on the processor that the tests run on: `char` has a sign, and a product is
  # rounded before it is added.
  add_compile_options(-fsigned-char -ffp-contract=off)
endif()
if(ALLOY_SANITIZE)
  add_compile_options(-fsanitize=${ALLOY_SANITIZE} -fno-omit-frame-pointer -fno-sanitize-recover=all)
  add_link_options(-fsanitize=${ALLOY_SANITIZE})
  # Releases have these checks, too, and end where one fails.
  add_compile_definitions(_GLIBCXX_ASSERTIONS)
endif()
if(ALLOY_FUZZERS)
  add_compile_options(-fsanitize=fuzzer-no-link)
endif()
if(CMAKE_BUILD_TYPE STREQUAL "Release")
  add_compile_options(-ffunction-sections -fdata-sections)
  add_link_options(-Wl,--gc-sections)
  if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
    # Functions with the same code exist once, texts with the same end share it, and addresses to adjust at
    # the start take a bit each.
    add_link_options(-Wl,--icf=safe,-O2,-z,pack-relative-relocs)
  endif()
  if(ALLOY_HARDEN)
    add_compile_options(-fPIE -fstack-protector-strong -fstack-clash-protection)
    # A failed assertion of the standard library names its function without the types of its template: those
    # names would be a quarter of the program's constants.
    add_compile_definitions(_FORTIFY_SOURCE=2 _GLIBCXX_ASSERTIONS __PRETTY_FUNCTION__=__func__)
    if(CMAKE_SYSTEM_PROCESSOR MATCHES "x86_64|i.86")
      # Return addresses are protected. Marks for the targets of jumps would be 3 % of the code, and Linux
      # doesn't check them in programs.
      add_compile_options(-fcf-protection=return)
    endif()
    add_link_options(-pie -Wl,-z,relro,-z,now)
  endif()
endif()
