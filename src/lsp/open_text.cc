#include "lsp/open_text.h"

#include <filesystem>

#include <fmt/format.h>

#include "text/url_escape.h"

namespace alloy::lsp {

TextPointer make_open_text(std::string uri, std::optional<int64_t> version, std::string text) {
  std::string path = path_of_uri(uri);
  auto source = syntax::make_source(path.empty() ? uri : path, std::move(text));
  TextPlaces places(source->text);
  Outline outline = make_outline(*source);
  return std::make_shared<const OpenText>(OpenText{std::move(uri), std::move(path), version, source,
                                                   std::move(places), std::move(outline)});
}

std::string path_of_uri(std::string_view uri) {
  constexpr std::string_view scheme = "file://";
  if (!uri.starts_with(scheme)) return "";
  uri.remove_prefix(scheme.size());
  // The path begins after the host, which is empty or this machine.
  const size_t slash = uri.find('/');
  if (slash == std::string_view::npos) return "";
  const auto path = unescape_url_part(uri.substr(slash), UrlPart::path);
  if (!path) return "";
  return std::filesystem::path(*path).lexically_normal().string();
}

std::string uri_of_path(std::string_view path) {
  constexpr std::string_view plain = "-._~/";
  std::string uri = "file://";
  for (const char c : path) {
    const bool is_alphanumeric =
        (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
    if (is_alphanumeric || plain.contains(c)) {
      uri += c;
    } else {
      uri += fmt::format("%{:02X}", static_cast<unsigned char>(c));
    }
  }
  return uri;
}

}  // namespace alloy::lsp
