#include "app/collector_config.h"

#include <cstdlib>
#include <filesystem>
#include <glob.h>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "app/foreign_config.h"
#include "app/service_blocks.h"
#include "app/trial_load.h"
#include "base/contains.h"
#include "base/file.h"
#include "base/formats/url_credentials.h"
#include "component/registry.h"
#include "convert/conversion_budget.h"
#include "convert/otelcol/environment.h"
#include "convert/otelcol/structure.h"
#include "convert/otelcol/surroundings.h"
#include "convert/otelcol/translation.h"
#include "convert/source_file.h"
#include "net/http/client/http_client.h"
#include "runtime/validation/validate.h"
#include "text/saved_text.h"

namespace alloy::app {
namespace {

Task<> fetch_config(AnyExecutor executor, std::string url, StopToken stop,
                    Result<net::Response>* answer) {
  auto client = net::HttpClient::create(std::move(executor), {.proxy = {.from_environment = true}});
  if (!client) {
    *answer = std::unexpected(std::move(client).error());
    co_return;
  }
  net::Request request{.url = std::move(url), .timeout = 30s, .body_size_max = 16 << 20};
  *answer = co_await (*client)->fetch(std::move(request), std::move(stop));
}

Result<std::string> download_config(const std::string& url, const StopToken& stop) {
  TRY(const auto executor, Executor::create(1, 1));
  Result<net::Response> answer = fail("");
  executor->run(fetch_config(executor->any(), url, stop, &answer));
  if (!answer) return fail(hide_url_secrets(answer.error().message()), answer.error().kind());
  if (answer->status != 200)
    return fail(fmt::format("the server answered {}", answer->status_line));
  return std::move(answer->body);
}

convert::otelcol::Providers real_providers(const CollectorSources& sources, FinishedFiles& files) {
  return {.read_variable = [](const std::string& name) -> std::optional<std::string> {
            const char* value = std::getenv(name.c_str());
            if (value == nullptr) return std::nullopt;
            return value;
          },
          .read_file = [&files](const std::string& path) { return files.read(path); },
          .download =
              [stop = sources.stop](const std::string& url) { return download_config(url, stop); }};
}

using convert::otelcol::OwnTelemetry;

Result<convert::otelcol::Translation> translate(const convert::otelcol::MergedSources& merged,
                                                OwnTelemetry own) {
  const auto work = [&] {
    return convert::otelcol::Translation::create(merged, convertible_blocks(), own);
  };
  TRY(auto translation, convert::under_conversion_budget(0, work));
  return translation;
}

Result<CollectorConfig> translate_and_check(const convert::otelcol::MergedSources& merged,
                                            CollectorCheck check, OwnTelemetry own) {
  TRY(auto made, translate(merged, own));
  const auto translation = std::make_shared<const convert::otelcol::Translation>(std::move(made));
  CollectorConfig config{
      .source = runtime::config_from_text("translated.alloy", translation->text()),
      .warnings = translation->warnings(),
      .replacements = translation->replacements(),
      .guards = translation->guards(),
      .log_paths = translation->log_paths(),
      .log_fields = translation->log_fields(),
      .describe = [translation](const syntax::Diagnostic& mistake) {
        return translation->describe(mistake.range.start.line, mistake.message);
      }};
  // The Collector has no levels of stability to allow.
  const runtime::ValidateOptions rules = {.components = built_in_components(),
                                          .components_left_out = components_left_out(),
                                          .services = describe_service_blocks(),
                                          .stability_min = Stability::experimental,
                                          .community_enabled = true,
                                          .is_strict = true};
  syntax::Diagnostics found = runtime::validate(config.source, rules);
  if (check == CollectorCheck::trial_load && !found.has_errors())
    found.merge(find_errors_by_loading(config.source, rules));
  std::vector<std::string> errors;
  for (const syntax::Diagnostic& each : found) {
    // The translation connects the components, so the user can't act on this warning.
    if (each.message.starts_with("nothing uses what ")) continue;
    auto& texts = each.severity == syntax::Severity::error ? errors : config.warnings;
    std::string text = config.describe(each);
    if (!contains(texts, text)) texts.push_back(std::move(text));
  }
  if (errors.empty()) return config;
  return fail(fmt::format("{}", fmt::join(errors, "\n")), ErrorKind::invalid);
}

// All queues share one folder, so only the first exporter's `wal` setting is used.
std::string take_wal_directory(YamlNode& root) {
  using namespace convert::otelcol;
  YamlNode* const exporters = convert::Settings(root).find("exporters");
  if (exporters == nullptr) return "";
  for (YamlMember& each : exporters->members) {
    const Kind* kind = find_kind(Section::exporter, type_of(each.key));
    const YamlNode* wal = each.value.find("wal");
    if (kind == nullptr || kind->type != "prometheusremotewrite" || wal == nullptr ||
        !is_in_service(root, Section::exporter, each.key))
      continue;
    std::string directory(wal->text_of("directory"));
    convert::Settings(each.value).at("wal").remove("directory");
    return directory;
  }
  return "";
}

void move_to_line(YamlNode& node, size_t line) {
  node.line = line;
  for (YamlNode& item : node.items) move_to_line(item, line);
  for (YamlMember& member : node.members) move_to_line(member.value, member.line = line);
}

std::vector<std::string> paths_matching(const std::string& pattern) {
  glob_t found{};
  (void)::glob(pattern.c_str(), 0, nullptr, &found);
  std::vector<std::string> paths(found.gl_pathv, found.gl_pathv + found.gl_pathc);
  ::globfree(&found);
  return paths;
}

// Paths in a file of scrape jobs are relative to its folder. A path that only exists relative to
// the working folder is kept, since earlier releases looked there.
void resolve_paths(YamlNode& node, std::string_view key, const std::filesystem::path& folder) {
  if (key == "labels" || key.ends_with("params")) return;  // Users choose the keys in these maps.
  for (YamlNode& item : node.items) resolve_paths(item, key, folder);
  for (YamlMember& member : node.members) resolve_paths(member.value, member.key, folder);
  if (!node.is_scalar() || node.text.empty() || !(key.ends_with("_file") || key == "files")) return;
  std::string resolved = folder / node.text;
  if (!paths_matching(resolved).empty() || paths_matching(node.text).empty())
    node.text = std::move(resolved);
}

// Prometheus reads these files itself, so they have no references. A pattern may match nothing.
Result<> add_jobs_from_files(const YamlNode& pattern, std::vector<YamlNode>& jobs) {
  for (const std::string& path : paths_matching(pattern.text)) {
    TRY(const std::string text, read_file(path));
    TRY(convert::otelcol::check_unmarked(text));
    auto file = convert::read_source_file(text);
    if (!file) return fail(fmt::format("{}: {}", path, file.error().message()));
    if (file->is_null()) continue;
    move_to_line(*file, pattern.line);
    resolve_paths(*file, "", std::filesystem::path(path).parent_path());
    const YamlNode* const more = file->find("scrape_configs");
    if (more == nullptr || file->members.size() > 1 || !(more->is_list() || more->is_null()))
      return fail(fmt::format("{}: it must have a list scrape_configs, and nothing else", path));
    jobs.insert(jobs.end(), more->items.begin(), more->items.end());
  }
  return {};
}

void include_scrape_config_files(convert::otelcol::MergedSources& merged) {
  using namespace convert::otelcol;
  YamlNode* const receivers = convert::Settings(merged.root).find("receivers");
  if (receivers == nullptr) return;
  for (YamlMember& each : receivers->members) {
    if (type_of(each.key) != "prometheus" ||
        !is_in_service(merged.root, Section::receiver, each.key))
      continue;
    convert::Settings(each.value).if_given("config", [&](convert::Settings config) {
      const YamlNode* const patterns = config.find("scrape_config_files");
      const YamlNode* const given = config.find("scrape_configs");
      YamlNode jobs = given == nullptr ? YamlNode() : *given;
      if (patterns == nullptr || !patterns->is_list() || !(jobs.is_list() || jobs.is_null()))
        return;
      jobs.kind = YamlNode::Kind::list;
      for (const YamlNode& pattern : patterns->items)
        if (const auto added = add_jobs_from_files(pattern, jobs.items); !added)
          merged.diagnostics.add(convert::Severity::critical, added.error().message(),
                                 pattern.line);
      config.remove("scrape_config_files");
      config.set("scrape_configs", std::move(jobs));
    });
  }
}

std::string with_escaped_references(std::string_view text) {
  std::string escaped;
  for (const char c : text) escaped.append(c == '$' ? 2 : 1, c);
  return escaped;
}

// Turns "$$" into "$" in keys, which merging skips because keys have no references.
void unescape_keys(YamlNode& node) {
  for (YamlNode& item : node.items) unescape_keys(item);
  for (YamlMember& member : node.members) {
    std::string& key = member.key;
    for (size_t at = key.find("$$"); at != std::string::npos; at = key.find("$$", at + 1))
      key.erase(at, 1);
    unescape_keys(member.value);
  }
}

}  // namespace

Result<YamlNode> read_collector_tree(const CollectorSources& sources) {
  if (sources.locations.empty())
    return fail("at least one config flag must be provided", ErrorKind::invalid);
  CollectorSources escaped = sources;
  for (std::string& location : escaped.locations)
    if (location.starts_with("yaml:")) location = with_escaped_references(location);
  for (std::string& setting : escaped.settings) setting = with_escaped_references(setting);
  const auto escaping = [](const auto& read) {
    return [read](const std::string& name) {
      auto text = read(name);
      if (text) *text = with_escaped_references(decode_saved_text(*text).text);
      return text;
    };
  };
  FinishedFiles files;
  const auto real = real_providers(sources, files);
  TRY(auto merged,
      convert::otelcol::merge_sources(
          escaped.locations, escaped.settings,
          {escaping(real.read_variable), escaping(real.read_file), escaping(real.download)}));
  unescape_keys(merged.root);
  return std::move(merged.root);
}

Result<convert::otelcol::MergedSources> read_collector_sources(const CollectorSources& sources,
                                                               FinishedFiles* files) {
  if (sources.locations.empty())
    return fail("at least one config flag must be provided", ErrorKind::invalid);
  FinishedFiles own_files;
  if (files == nullptr) files = &own_files;
  const auto providers = real_providers(sources, *files);
  TRY(auto merged, convert::otelcol::merge_sources(sources.locations, sources.settings, providers));
  for (const std::string& doubt : files->doubts())
    merged.diagnostics.add(convert::Severity::warning, doubt);
  convert::otelcol::apply_feature_gates(merged.root, sources.feature_gates, merged.diagnostics);
  TRY(convert::under_conversion_budget(0, [&] { include_scrape_config_files(merged); }));
  merged.wal_directory = take_wal_directory(merged.root);
  return merged;
}

Result<CollectorConfig> make_collector_config(const convert::otelcol::MergedSources& merged,
                                              CollectorCheck check) {
  auto config = translate_and_check(merged, check, OwnTelemetry::pushed);
  if (!config) {
    // A Collector that can't report about itself as it is told should still do its work.
    const std::string problem = config.error().message();
    TRY(config, translate_and_check(merged, check, OwnTelemetry::left_out));
    config->warnings.push_back("the program's own telemetry isn't pushed: " + problem);
  }
  config->wal_directory = merged.wal_directory;
  return config;
}

}  // namespace alloy::app
