// The files of the web UI as the build makes them of web/, and the routes that serve them.
#pragma once

#include <span>
#include <string>
#include <string_view>

#include "services/http/http_router.h"

namespace alloy::pages {

struct PageFile {
  std::string_view name;  // "index.html", or with a hash of its content: "main-5VQ3K2.js".
  std::string_view content_type;
  std::span<const unsigned char> gzip;
};

// Returns the files that are built into the program; none if the build had no Node.js. They are
// generated from web/.
std::span<const PageFile> embedded_files();

// Adds the pages below `base` ("/ui", "" for the root). One document serves all of them; other
// paths stay unknown. Without files only the root answers, and says why.
void add_page_routes(HttpRouter& router, const std::string& base, std::span<const PageFile> files);

}  // namespace alloy::pages
