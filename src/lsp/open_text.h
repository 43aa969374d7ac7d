// One text that the server knows: what an editor shows, or a file beside it.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "lsp/outline.h"
#include "lsp/text_places.h"
#include "syntax/source.h"

namespace alloy::lsp {

struct OpenText {
  std::string uri;
  std::string path;                // Empty if the text isn't a file.
  std::optional<int64_t> version;  // The version in the editor; nothing for a file on disk.
  syntax::SourcePointer source;    // Named by the path, or else by the URI.
  TextPlaces places;
  Outline outline;

  std::string_view text() const { return source->text; }
  std::string_view text(Extent extent) const { return extent.of(source->text); }
};

using TextPointer = std::shared_ptr<const OpenText>;

TextPointer make_open_text(std::string uri, std::optional<int64_t> version, std::string text);

// The path of a "file:" URI; empty for any other.
std::string path_of_uri(std::string_view uri);
std::string uri_of_path(std::string_view path);

}  // namespace alloy::lsp
