// Maps each kind of component in an OpenTelemetry Collector to ours, and moves its settings to the
// place where ours has them.
#pragma once

#include <array>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "convert/settings.h"

namespace alloy::convert::otelcol {

enum class Section : unsigned char { extension, receiver, processor, exporter, connector };
inline constexpr std::array sections = {Section::receiver, Section::processor, Section::exporter,
                                        Section::connector, Section::extension};
std::string_view name_of(Section section);
// Returns the key of the section in a configuration: "receivers".
std::string key_of(Section section);

struct Substitution;

struct Kind {
  Section section;
  std::string_view type;       // The Collector's type, such as "otlphttp".
  std::string_view component;  // Our component, such as "otelcol.exporter.otlphttp".
  // The output signals, as letters of "mlt" for metrics, logs and traces.
  std::string_view signals = {};
  void (*reshape)(Settings settings) = nullptr;
  // Grafana Alloy has no converter for the kind, and another component does its job. If `component`
  // is empty, the program itself does.
  bool is_substitute = false;
  // Writes the arguments if reshaping the settings isn't enough.
  void (*build)(const Substitution& substitution) = nullptr;
  // True if Grafana Alloy lacks the component. The format "otelcol" then refuses it, since its
  // output must run there.
  bool is_our_own = false;
  // Converts settings that Grafana Alloy's converter drops; only if pipelines are wired as in the
  // Collector.
  void (*reshape_further)(Settings settings) = nullptr;
  std::string_view takes = "mlt";  // The signals of its input, if it is an exporter or connector.
  std::string_view why_left_out = "this program's own server has /-/healthy, /debug/pprof and a UI";
  // The kind to use instead in a result that Grafana Alloy has to run.
  const Kind* portable = nullptr;
};

// Returns null for an unknown type. Newer type names only differ by underscores.
const Kind* find_kind(Section section, std::string_view type);
std::span<const Kind> kinds_of(Section section);
// Returns the type as the Collector spells it.
std::string_view spelled_type(const Kind& kind);
// Returns advice for an unknown type: the nearest one, or all of the section if none is near.
std::string suggest_types(Section section, std::string_view type);

// Settings that several kinds have in common.
void reshape_grpc_server(Settings server, std::string_view endpoint);
void reshape_http_server(Settings server, std::string_view endpoint);
void reshape_grpc_client(Settings client);
// Gives `batch`, `tls` and `cookies` of an exporter or connector the meaning that they have in the
// Collector.
void reshape_sections(Settings exporter);
// The Collector takes OTTL's `error_mode` and `context` in capitals too.
void lower_words_of_ottl(YamlNode& settings);
// Makes a `batch` block that has a size but no `sizer` count in bytes.
void measure_batch_in_bytes(Settings queue, int64_t usual_min_size);
// Writes out the defaults in which the Collector differs from our component or from the text that
// Grafana Alloy's converter makes. It runs before `reshape`.
void add_collector_defaults(const Kind& kind, YamlNode& settings);

// The known component types for each section of a Collector's configuration.
extern const std::span<const Kind> extension_kinds;
extern const std::span<const Kind> receiver_kinds;
extern const std::span<const Kind> processor_kinds;
extern const std::span<const Kind> exporter_kinds;
extern const std::span<const Kind> connector_kinds;

// Respells a setting that differs from one of the words only in its case.
void accept_any_case(Settings settings, std::string_view name,
                     std::initializer_list<std::string_view> words);

}  // namespace alloy::convert::otelcol
