#include "services/pages/page_files.h"

#include <algorithm>
#include <array>

#include "net/http/accepted_coding.h"
#include "net/http/content_decoder.h"
#include "services/pages/api_answers.h"

namespace alloy::pages {
namespace {

using net::ServerRequest;
using net::ServerResponse;

// The document contains this mark where the prefix has to be inserted.
constexpr std::string_view base_mark = "{{base}}";

// Forbids other origins, inline scripts and styles, and embedding in a frame.
constexpr std::string_view policy =
    "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data:; "
    "connect-src 'self'; base-uri 'self'; form-action 'none'; frame-ancestors 'none'";

constexpr std::string_view no_pages =
    "Alloy is running. This program was built without its pages, for which the build needs "
    "Node.js.\n";

// The pages with a path of their own, and those that are followed by a component or a page of the
// manual.
constexpr std::array pages = {"",     "graph",   "targets",       "discovery",
                              "logs", "live",    "configuration", "clustering",
                              "cost", "refused", "remotecfg",     "manual"};
constexpr std::array pages_of_one = {"component/", "remotecfg/component/", "graph/", "debug/",
                                     "manual/"};

std::string unpacked(const PageFile& file) {
  std::string content;
  net::BodySink sink(content, 0);
  const auto decoder = net::make_gzip_decoder();
  const std::string_view gzip(reinterpret_cast<const char*>(file.gzip.data()), file.gzip.size());
  const Result<> decoded = decoder->decode(gzip, sink);
  ASSERT(decoded.has_value());
  return content;
}

void guard(ServerResponse& response) {
  response.headers.set("Content-Security-Policy", std::string(policy));
  response.headers.set("X-Content-Type-Options", "nosniff");
  response.headers.set("Referrer-Policy", "no-referrer");
}

ServerResponse document(const std::string& content) {
  ServerResponse response{
      .headers = {{"Content-Type", "text/html; charset=utf-8"}, {"Cache-Control", "no-cache"}},
      .body = content,
      .compress = true};
  guard(response);
  return response;
}

// Its name changes with its content, so browsers can cache it for ever.
ServerResponse asset(const PageFile& file, const ServerRequest& request) {
  ServerResponse response{.headers = {{"Content-Type", std::string(file.content_type)},
                                      {"Cache-Control", "public, max-age=31536000, immutable"},
                                      {"Vary", "Accept-Encoding"}}};
  guard(response);
  if (net::takes_coding(request.headers.get("Accept-Encoding"), "gzip")) {
    response.headers.set("Content-Encoding", "gzip");
    response.body.assign(reinterpret_cast<const char*>(file.gzip.data()), file.gzip.size());
  } else {
    response.body = unpacked(file);
  }
  return response;
}

}  // namespace

void add_page_routes(HttpRouter& router, const std::string& base, std::span<const PageFile> files) {
  const std::vector<std::string> reading = {"GET", "HEAD"};
  const auto index = std::ranges::find(files, "index.html", &PageFile::name);
  if (index == files.end()) {
    router.add(
        base + "/", [](ServerRequest) { return ready(plain_text(200, std::string(no_pages))); },
        reading);
    return;
  }
  std::string content = unpacked(*index);
  if (const size_t mark = content.find(base_mark); mark != std::string::npos)
    content.replace(mark, base_mark.size(), base + "/");
  const auto shared = std::make_shared<const std::string>(std::move(content));
  // Browsers send an Accept header. Clients without one get 404, as in earlier releases.
  const auto show = [shared](const ServerRequest& request) {
    return ready(request.headers.get("Accept").empty() ? page_not_found() : document(*shared));
  };
  for (const char* page : pages) router.add(base + "/" + page, show, reading);
  for (const PageFile& file : files)
    if (file.name != index->name)
      router.add(
          base + "/assets/" + std::string(file.name),
          [file](ServerRequest request) { return ready(asset(file, request)); }, reading);
  for (const char* page : pages_of_one) router.add_prefix(base + "/" + page, show);
}

}  // namespace alloy::pages
