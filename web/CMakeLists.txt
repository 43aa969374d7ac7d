# Makes the pages of web/ part of the program: one C++ file with everything compressed. Packages come
# from wherever npm is configured to get them, when the build is configured: what is missing is said
# then, not after minutes of compiling.
option(ALLOY_PAGES "Build the pages of the web UI (needs Node.js and npm)" ON)
find_program(ALLOY_NODE node)
find_program(ALLOY_NPM npm)

set(folder ${CMAKE_CURRENT_SOURCE_DIR})
set(generated ${CMAKE_BINARY_DIR}/generated/embedded_pages.cc)
set(missing "")
if(NOT ALLOY_PAGES)
  set(missing "ALLOY_PAGES is OFF")
elseif(NOT ALLOY_NODE OR NOT ALLOY_NPM)
  set(missing "Node.js or npm is not installed")
else()
  # npm writes its copy of the lock file last.
  if(NOT EXISTS ${folder}/node_modules/.package-lock.json OR
     ${folder}/package-lock.json IS_NEWER_THAN ${folder}/node_modules/.package-lock.json)
    message(STATUS "Fetching the packages that the web UI is built with")
    execute_process(COMMAND ${ALLOY_NPM} ci --omit=dev --ignore-scripts --no-audit --no-fund
                    WORKING_DIRECTORY ${folder} RESULT_VARIABLE failed OUTPUT_QUIET ERROR_VARIABLE why)
    if(failed)
      set(missing "npm could not fetch its packages:\n${why}")
    else()
      file(TOUCH ${folder}/node_modules/.package-lock.json)
    endif()
  endif()
endif()

if(missing)
  message(WARNING "The program is built WITHOUT its web UI: ${missing}")
  file(CONFIGURE OUTPUT ${generated} CONTENT [[
#include "services/pages/page_files.h"

std::span<const alloy::pages::PageFile> alloy::pages::embedded_files() { return {}; }
]])
else()
  set_property(GLOBAL PROPERTY ALLOY_HAS_PAGES TRUE)
  file(GLOB_RECURSE sources CONFIGURE_DEPENDS ${folder}/src/*)
  set(top ${CMAKE_SOURCE_DIR})
  file(GLOB manual CONFIGURE_DEPENDS ${top}/*.md ${top}/docs/*.md ${top}/docs/*/*.md)
  add_custom_command(OUTPUT ${generated}
    COMMAND ${ALLOY_NODE} ${folder}/build.mjs ${generated}
    DEPENDS ${sources} ${manual} ${folder}/build.mjs ${folder}/package-lock.json
    COMMENT "Bundling the web UI" VERBATIM)
endif()

add_library(alloy_pages STATIC ${generated})
target_link_libraries(alloy_pages PUBLIC alloy_services)
