// A table of the clouds that have an HTTP metadata service: where to ask each one, and which part
// of its answer becomes which attribute.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "components/otelcol/processor/resourcedetection/findings.h"
#include "text/json_document.h"

namespace alloy::otelcol::resourcedetection {

// The source of an attribute.
enum class From : unsigned char {
  constant,  // A fixed text.
  member,    // A member of the platform's document: "region.regioncode".
  answer,    // The whole response to a request for a separate URL path.
};

struct Source {
  std::string_view attribute;
  From from;
  std::string_view what;
  std::string (*change)(std::string_view) = nullptr;
};

// A platform that hands out a token first, and wants to see it with each request.
struct TokenRule {
  std::string_view path;
  std::pair<std::string_view, std::string_view> lifetime;  // A header of the token request.
  std::string_view header;  // The header that carries the token in later requests.
};

struct Platform {
  std::string_view detector;
  std::string_view address;
  Findings (*findings)(const Arguments&);
  std::span<const Source> sources;
  // The path of a JSON document; without one, the first path of the sources tells whether this is
  // such a machine.
  std::string_view document = {};
  std::pair<std::string_view, std::string_view> header = {};  // A header for each request.
  TokenRule token = {};
  bool is_cluster = false;  // The detector only applies in Kubernetes.
  // Adds attributes whose names users choose, such as tags.
  Result<> (*add_more)(const Arguments&, const JsonNode& document, Findings&) = nullptr;
};

// Returns null if the detector isn't in the table of platforms.
const Platform* find_platform(std::string_view detector);

Task<Result<Facts>> ask_platform(const Platform* platform, Search search);

}  // namespace alloy::otelcol::resourcedetection
