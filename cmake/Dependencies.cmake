# Libraries, all from Debian 12 (docs/dependencies.md says why each is here).
find_package(Threads REQUIRED)
find_package(PkgConfig REQUIRED)
find_package(Boost 1.81 REQUIRED)
find_package(fmt REQUIRED)
find_package(OpenSSL REQUIRED)
find_package(CURL REQUIRED)
find_package(ZLIB REQUIRED)
find_package(BZip2 REQUIRED)
foreach(name re2 libnghttp2 libzstd libdeflate liblz4 libmaxminddb libgit2 yaml-0.1)
  pkg_check_modules(${name} REQUIRED IMPORTED_TARGET ${name})
endforeach()
find_package(Snappy REQUIRED)
find_package(simdjson REQUIRED)
find_library(XXHASH_LIBRARY xxhash REQUIRED)
# Linked statically: it is small, and one more shared library would slow down every start.
find_library(PUGIXML_LIBRARY NAMES libpugixml.a pugixml REQUIRED)

# Only headers: the library is loaded when the first exporter needs it.
pkg_check_modules(mongoc REQUIRED libmongoc-1.0)
add_library(alloy_mongoc_headers INTERFACE)
target_include_directories(alloy_mongoc_headers SYSTEM INTERFACE ${mongoc_INCLUDE_DIRS})

# Asio without its deprecated interfaces. What isn't a template is compiled once.
add_library(alloy_asio STATIC ${CMAKE_SOURCE_DIR}/cmake/library_code.cc)
target_compile_definitions(alloy_asio PUBLIC BOOST_ASIO_NO_DEPRECATED BOOST_ASIO_SEPARATE_COMPILATION)
target_link_libraries(alloy_asio PUBLIC Boost::headers fmt::fmt Threads::Threads)
