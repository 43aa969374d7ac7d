#include "components/loki/source/docker/rotation.h"

#include <cmath>
#include <cstdlib>
#include <string>

namespace alloy::loki::source_docker {
namespace {

// Reads a size in the engine's options, such as "1.5m" or "200 KiB". All units are decimal.
double bytes_of(const std::string& text) {
  constexpr std::string_view units = "kKmMgGtTpP";
  const size_t unit = units.find_first_of(text);
  const size_t power = unit == units.npos ? 0 : unit / 2 + 1;
  return std::strtod(text.c_str(), nullptr) * std::pow(1000, power);
}

}  // namespace

Rotation read_rotation(JsonNode log_config) {
  const bool is_local = log_config["Type"].text() == "local";
  const JsonNode options = log_config["Config"];
  const std::string_view size = options["max-size"].text();
  const std::string_view files = options["max-file"].text();
  const std::string_view compress = options["compress"].text();
  return {.file_bytes = bytes_of(std::string(size.empty() && is_local ? "20m" : size)),
          .keeps_files = files.empty() ? is_local : files != "1",
          .compresses = compress.empty() ? is_local : compress.find_first_of("tT1") == 0};
}

}  // namespace alloy::loki::source_docker
