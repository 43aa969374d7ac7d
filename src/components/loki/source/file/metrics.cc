#include "components/loki/source/file/metrics.h"

#include "base/text.h"

namespace alloy::loki::source_file {

void collect(const file_tail::TailedTargets& targets, MetricFamilies& families) {
  const auto add = [&](std::string_view name, std::string_view help,
                       MetricType type) -> std::vector<MetricSample>& {
    MetricFamily& family = families[std::string(name)];
    family.name = name;
    family.help = help;
    family.type = type;
    return family.samples;
  };
  constexpr std::string_view read_bytes = "loki_source_file_read_bytes_total";
  constexpr std::string_view file_bytes = "loki_source_file_file_bytes_total";
  constexpr std::string_view lines = "loki_source_file_read_lines_total";
  constexpr std::string_view active = "loki_source_file_files_active_total";
  constexpr std::string_view lost = "loki_source_file_lost_bytes_total";
  double active_count = 0;
  std::string previous;
  for (const file_tail::TailState& state : targets.states()) {
    if (state.is_running) ++active_count;
    const auto read = static_cast<double>(state.lines);
    auto& line_samples = add(lines, "Number of lines read.", MetricType::counter);
    // Targets with the same path are adjacent in the list, and share one series.
    if (!line_samples.empty() && previous == state.key.path) {
      line_samples.back().value += read;
      continue;
    }
    previous = state.key.path;
    // Prometheus refuses a page with invalid UTF-8, and escapes keep such names apart.
    const MetricLabels labels = {{"path", is_utf8(previous) ? previous : quote(previous)}};
    line_samples.push_back({std::string(lines), labels, read});
    add(read_bytes, "Number of bytes read.", MetricType::gauge)
        .push_back({std::string(read_bytes), labels, static_cast<double>(state.position)});
    add(file_bytes, "Number of bytes total.", MetricType::gauge)
        .push_back({std::string(file_bytes), labels, static_cast<double>(state.size)});
  }
  add(active, "Number of active files.", MetricType::gauge)
      .push_back({std::string(active), {}, active_count});
  const auto declare = [&](std::string_view name, FlowMeaning meaning) {
    if (const auto family = families.find(name); family != families.end())
      family->second.flow = meaning;
  };
  const auto losses = targets.losses();
  const auto count = [&](std::string_view name, std::string_view help, uint64_t value) {
    if (value == 0) return;
    add(name, help, MetricType::counter)
        .push_back({std::string(name), {}, static_cast<double>(value)});
  };
  count(lost, "Number of bytes that were gone before they were sent, or refused for good.",
        losses.bytes);
  count("loki_source_file_uncopied_truncations_total",
        "Number of files that were truncated without a copy that has their last lines.",
        losses.uncopied);
  count("loki_source_file_vanished_files_total",
        "Number of files that went away while they weren't open.", losses.vanished);
  count("loki_source_file_skipped_zero_bytes_total",
        "Number of bytes in runs of zeros that were skipped.", losses.zero_bytes);
  declare(lines, flow::in(flow::logs));
  declare(active, flow::inputs(flow::logs));
  // The number of lost lines is unknown, so the flow counters get bytes.
  declare(lost, flow::lost(flow::logs, "unread_bytes"));
}

}  // namespace alloy::loki::source_file
