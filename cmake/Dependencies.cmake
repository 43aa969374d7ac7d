# Libraries (docs/dependencies.md says why each is here). All that are missing are named at once.
find_package(Threads REQUIRED)
find_package(PkgConfig REQUIRED)
set(missing "")

# alloy_need(FOUND WHAT PACKAGE)
# Notes WHAT as missing unless the variable FOUND is true. PACKAGE is its name on Debian.
macro(alloy_need found what package)
  if(NOT ${found})
    string(APPEND missing "\n  ${what} (Debian: ${package})")
  endif()
endmacro()

macro(alloy_need_module name package)
  pkg_check_modules(${name} QUIET IMPORTED_TARGET ${name})
  alloy_need(${name}_FOUND ${name} ${package})
endmacro()

macro(alloy_need_package name package)
  find_package(${name} QUIET)
  alloy_need(${name}_FOUND ${name} ${package})
endmacro()

macro(alloy_need_header header package)
  string(MAKE_C_IDENTIFIER "ALLOY_HEADER_${header}" variable)
  find_file(${variable} ${header})
  alloy_need(${variable} ${header} ${package})
endmacro()

find_package(Boost 1.81 QUIET CONFIG)
alloy_need(Boost_FOUND "Boost 1.81 or later" libboost-dev)
alloy_need_package(BZip2 libbz2-dev)
alloy_need_package(fmt libfmt-dev)
find_package(OpenSSL 3 QUIET)
alloy_need(OpenSSL_FOUND "OpenSSL 3" libssl-dev)
alloy_need_package(simdjson libsimdjson-dev)
alloy_need_package(ZLIB zlib1g-dev)
alloy_need_module(libdeflate libdeflate-dev)
alloy_need_module(liblz4 liblz4-dev)
alloy_need_module(libmaxminddb libmaxminddb-dev)
alloy_need_module(libnghttp2 libnghttp2-dev)
alloy_need_module(libzstd libzstd-dev)
alloy_need_module(re2 libre2-dev)
# Snappy's own description for CMake has absolute paths, which are wrong for another processor.
alloy_need_module(snappy libsnappy-dev)
alloy_need_module(yaml-0.1 libyaml-dev)
alloy_need_header(crypt.h libcrypt-dev)
find_library(XXHASH_LIBRARY xxhash)
alloy_need(XXHASH_LIBRARY xxHash libxxhash-dev)
# Linked statically: it is small, and one more shared library would slow down every start.
find_library(PUGIXML_LIBRARY NAMES libpugixml.a pugixml)
alloy_need(PUGIXML_LIBRARY pugixml libpugixml-dev)

# Only headers: these libraries are loaded when a component first needs them.
alloy_need_module(libmongoc-1.0 libmongoc-dev)
alloy_need_header(curl/curl.h libcurl4-openssl-dev)
alloy_need_header(git2.h libgit2-dev)
alloy_need_header(librdkafka/rdkafka.h librdkafka-dev)
alloy_need_header(mariadb/mysql.h libmariadb-dev)
alloy_need_header(pg_query.h libpg-query-dev)
alloy_need_header(postgresql/libpq-fe.h libpq-dev)
alloy_need_header(sqlext.h unixodbc-dev)
alloy_need_header(systemd/sd-journal.h libsystemd-dev)

# Data that the build makes tables from.
alloy_need_module(icu-i18n libicu-dev)
find_path(ALLOY_ENGLISH_TEXTS literature PATHS /usr/share/games/fortunes /usr/share/games/fortune
          NO_DEFAULT_PATH NO_CMAKE_FIND_ROOT_PATH DOC "Folder with the texts of the package fortunes")
alloy_need(ALLOY_ENGLISH_TEXTS "the texts of fortune, or -DALLOY_ENGLISH_TEXTS=FOLDER" fortunes)
find_file(ALLOY_USER_AGENT_RULES regexes.yaml PATHS /usr/share/uap-core
          NO_DEFAULT_PATH NO_CMAKE_FIND_ROOT_PATH DOC "Rules of uap-core")
alloy_need(ALLOY_USER_AGENT_RULES "regexes.yaml of uap-core, or -DALLOY_USER_AGENT_RULES=FILE" uap-core)

if(missing)
  message(FATAL_ERROR "These are missing:${missing}")
endif()

add_library(Snappy::snappy ALIAS PkgConfig::snappy)
add_library(alloy_mongoc_headers INTERFACE)
target_include_directories(alloy_mongoc_headers SYSTEM INTERFACE ${libmongoc-1.0_INCLUDE_DIRS})

# Asio without its deprecated interfaces. What isn't a template is compiled once.
add_library(alloy_asio STATIC ${CMAKE_SOURCE_DIR}/cmake/library_code.cc)
target_compile_definitions(alloy_asio PUBLIC BOOST_ASIO_NO_DEPRECATED BOOST_ASIO_SEPARATE_COMPILATION)
target_link_libraries(alloy_asio PUBLIC Boost::headers fmt::fmt Threads::Threads)
