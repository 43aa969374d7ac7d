#include "convert/otelcol/collector.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/contains.h"
#include "base/text.h"
#include "convert/otelcol/older_settings.h"
#include "convert/otelcol/settings_account.h"
#include "convert/otelcol/sources.h"
#include "convert/otelcol/structure.h"
#include "convert/otelcol/substitutes.h"
#include "convert/otelcol/telemetry/own_pipelines.h"
#include "convert/outline.h"
#include "syntax/literal.h"
#include "text/digest.h"

namespace alloy::convert::otelcol {
namespace {

// Replaces `auth: {authenticator: x}` with `auth: x`, as our components expect.
void flatten_authenticators(YamlNode& node) {
  for (YamlMember& member : node.members) {
    const YamlNode* id = member.key == "auth" ? member.value.find("authenticator") : nullptr;
    // If `auth` has further keys, it stays a map, which the settings reader refuses.
    if (id != nullptr && member.value.members.size() == 1) {
      YamlNode flat = *id;
      if (flat.is_null()) flat.kind = YamlNode::Kind::scalar;  // Null must not mean "no auth".
      member.value = std::move(flat);
    }
    flatten_authenticators(member.value);
  }
  for (YamlNode& item : node.items) flatten_authenticators(item);
}

// A setting that works here, but that Grafana Alloy's converter loses or its component lacks.
struct Lost {
  std::string_view component;
  std::string_view setting;
};
constexpr Lost lost[] = {
    {"otelcol.processor.tail_sampling", "decision_cache"},
    {"otelcol.connector.servicegraph", "metrics_timestamp_offset"},
    {"otelcol.connector.spanmetrics", "enable_metrics_sampling_method"},
    {"otelcol.receiver.syslog", "attributes"},
    {"otelcol.receiver.syslog", "operators"},
    {"otelcol.receiver.syslog", "resource"},
    {"otelcol.receiver.tcplog", "attributes"},
    {"otelcol.receiver.tcplog", "operators"},
    {"otelcol.receiver.tcplog", "resource"},
};

constexpr Outline service_outlines[] = {
    {"service", "service.Config", "extensions pipelines telemetry"},
    {"service/telemetry", "telemetry.Config", "logs metrics traces resource"},
    {"service/telemetry/logs", "telemetry.LogsConfig",
     "level encoding development disable_caller disable_stacktrace sampling output_paths "
     "error_output_paths initial_fields processors",
     "disable_zap_resource"},
    {"service/telemetry/metrics", "telemetry.MetricsConfig", "level readers address views"},
    {"service/telemetry/traces", "telemetry.TracesConfig", "level processors propagators",
     "limits sampler"},
};
constexpr Outline pipeline_outlines[] = {
    {"", "pipelines.PipelineConfig", "receivers processors exporters"}};

size_t bytes_of_tree(const YamlNode& node) {
  size_t bytes = sizeof node + node.text.size();
  for (const YamlNode& item : node.items) bytes += bytes_of_tree(item);
  for (const YamlMember& member : node.members)
    bytes += member.key.size() + bytes_of_tree(member.value);
  return bytes;
}

// Each pipeline gets its own copy of a processor.
Result<> check_copies(const YamlNode& root, const YamlNode& pipelines) {
  constexpr size_t bytes_max = 128 << 20;
  const YamlNode* const processors = root.find("processors");
  size_t bytes = 0;
  for (const YamlMember& pipeline : pipelines.members) {
    const YamlNode* const used = pipeline.value.find("processors");
    if (processors == nullptr || used == nullptr) continue;
    for (const YamlNode& id : used->items) {
      if (const YamlNode* const settings = processors->find(id.text))
        bytes += bytes_of_tree(*settings);
      if (bytes > bytes_max)
        return fail("the processors of all pipelines take more than 128 MiB", ErrorKind::invalid);
    }
  }
  return {};
}

}  // namespace

const YamlNode* CollectorConverter::settings_of(Section section, std::string_view id) const {
  const YamlNode* of_section = options_.root.find(fmt::format("{}s", name_of(section)));
  return of_section == nullptr ? nullptr : of_section->find(id);
}

const Kind* CollectorConverter::kind_of(Section section, std::string_view type) const {
  const Kind* kind = find_kind(section, type);
  const bool is_portable =
      kind != nullptr && kind->portable != nullptr && options_.wiring == Wiring::by_name;
  return is_portable ? kind->portable : kind;
}

bool CollectorConverter::is_connector(std::string_view id) const {
  return settings_of(Section::connector, id) != nullptr;
}

// Tells whether one component serves all groups, so that its label names none of them.
bool CollectorConverter::is_shared(const Kind& kind) const {
  return options_.wiring == Wiring::as_collector && kind.section != Section::processor;
}

// The program's own server does the job of these extensions, unless it stands in for a Collector.
bool CollectorConverter::is_left_out(const Kind& kind) const {
  return kind.component.empty() || (kind.section == Section::extension && kind.is_substitute &&
                                    options_.wiring == Wiring::by_name);
}

std::string CollectorConverter::label_of(std::string_view group, std::string_view name) const {
  std::string label = options_.label_prefix.empty() ? "" : options_.label_prefix + "_";
  const auto or_default = [](std::string_view text) { return text.empty() ? "default" : text; };
  if (group.empty() && name.empty())
    label += "default";
  else
    label += fmt::format("{}_{}", or_default(group), or_default(name));
  return syntax::sanitize_identifier(label);
}

// A substitute's label includes the Collector's type, since two types may become the same
// component.
std::string CollectorConverter::plain_label_of(const Kind& kind, std::string_view group,
                                               std::string_view id) const {
  const bool shares_component = kind.is_substitute && !kind.component.ends_with(kind.type);
  return label_of(is_shared(kind) ? "" : group, shares_component ? id : name_of(id));
}

// "otlp/a-b" and "otlp_grpc/a_b" have the same plain label. A label names the folder of a queue, so
// what tells them apart must not depend on their order in the file.
std::string CollectorConverter::label_of(const Kind& kind, std::string_view group,
                                         std::string_view id) const {
  std::string label = plain_label_of(kind, group, id);
  const auto owners = label_owners_.find({kind.component, label});
  if (owners == label_owners_.end() || owners->second.size() == 1) return label;
  const std::string digest = sha256_hex(fmt::format("{} {}", is_shared(kind) ? "" : group, id));
  return fmt::format("{}_{}", label, digest.substr(0, 8));
}

void CollectorConverter::find_label_owners() {
  const auto add = [&](Section section, std::string_view group, const std::string& id) {
    const bool may_be_connector = section == Section::receiver || section == Section::exporter;
    if (may_be_connector && is_connector(id)) section = Section::connector;
    const Kind& kind = *kind_of(section, type_of(id));
    label_owners_[{kind.component, plain_label_of(kind, group, id)}].emplace(
        is_shared(kind) ? "" : group, id);
  };
  for (const std::string& id : extensions_) add(Section::extension, "", id);
  for (const PipelineGroup& group : groups_) {
    for (const auto& id : group.all(&Pipeline::receivers)) add(Section::receiver, group.name, id);
    for (const auto& id : group.all(&Pipeline::processors)) add(Section::processor, group.name, id);
    for (const auto& id : group.all(&Pipeline::exporters)) add(Section::exporter, group.name, id);
  }
}

std::string CollectorConverter::handler_of(std::string_view extension) const {
  const Kind* kind = kind_of(Section::extension, type_of(extension));
  if (kind == nullptr || is_left_out(*kind) ||
      std::ranges::find(extensions_, extension) == extensions_.end())
    return "";
  return fmt::format("{}.{}.handler", kind->component, label_of(*kind, "", extension));
}

std::string CollectorConverter::reference_to(std::string_view id, bool is_processor,
                                             const PipelineGroup& group) const {
  const Section section = is_processor       ? Section::processor
                          : is_connector(id) ? Section::connector
                                             : Section::exporter;
  const Kind& kind = *kind_of(section, type_of(id));
  return fmt::format("{}.{}.input", kind.component, label_of(kind, group.name, id));
}

// Receivers exist once for all groups, and so do connectors in a configuration that is to run. In
// printed text, a connector only has outputs in its own group, as in Grafana Alloy.
void CollectorConverter::add_outputs(const Instance& instance, const Kind& kind,
                                     Draft& arguments) const {
  const bool serves_all =
      instance.section == Section::receiver || is_shared(kind) ||
      (instance.section == Section::connector && options_.purpose == Purpose::run);
  Draft& output = arguments.block("output");
  for (size_t i = 0; i < signal_names.size(); ++i) {
    if (!kind.signals.contains(signal_names[i][0])) continue;
    std::vector<std::string> references;
    for (const PipelineGroup& group : groups_) {
      if (!serves_all && &group != instance.group) continue;
      const Pipeline& pipeline = group.pipelines[i];
      for (const std::string& next : pipeline.next(instance.id))
        references.push_back(reference_to(next, pipeline.is_processor(next), group));
    }
    if (!references.empty())
      output.set(signal_names[i], Expression{fmt::format("[{}]", fmt::join(references, ", "))});
  }
}

void CollectorConverter::connect(std::string_view connector, std::span<const YamlNode> pipelines,
                                 Draft& output) {
  std::map<std::string_view, std::vector<std::string>> references;  // The keys are signals.
  for (const YamlNode& id : pipelines) {
    note_use(id, used_);
    bool is_found = false;
    for (const PipelineGroup& group : groups_) {
      const auto pipeline = std::ranges::find(group.pipelines, id.text, &Pipeline::id);
      if (pipeline == group.pipelines.end()) continue;
      for (const std::string& next : pipeline->next(connector)) {
        references[type_of(id.text)].push_back(
            reference_to(next, pipeline->is_processor(next), group));
        is_found = true;
      }
    }
    if (is_found) continue;
    reader_.mistake(id.line, fmt::format("connector/{}: no pipeline {} has it as a receiver",
                                         connector, quote(id.text)));
  }
  for (const auto& [signal, inputs] : references)
    output.set(signal, Expression{fmt::format("[{}]", fmt::join(inputs, ", "))});
}

void CollectorConverter::drop_lost(const Kind& kind, std::string_view what, YamlNode& settings) {
  for (const auto& [component, name] : lost) {
    const YamlNode* given = component == kind.component ? settings.find(name) : nullptr;
    if (given == nullptr) continue;
    diagnostics_->add(
        Severity::warning,
        fmt::format("{}: {} is left out of the text; {} has it, too", what, name, kind.component),
        given->line);
    Settings(settings).remove(name);
  }
}

// A token file gets a separate component that watches it.
void CollectorConverter::add_token_file(YamlNode& settings, const std::string& label) {
  Settings bearer(settings, used_);
  const YamlNode* name = bearer.find("filename");
  if (name != nullptr && name->tag == empty_reference_tag) {
    diagnostics_->add(Severity::critical, "the reference for filename is empty", name->line);
    bearer.remove("filename");
    return;
  }
  if (name == nullptr || name->text.empty()) return;
  Component file{"local.file", {}};
  file.arguments.label = label;
  file.arguments.set("filename", Value::string(name->text));
  file.arguments.set("is_secret", Value::boolean(true));
  bearer.use_up("filename");
  bearer.remove("token");
  components_->push_back(std::move(file));
}

void CollectorConverter::report_substitute(const Kind& kind, std::string_view what, size_t line) {
  const std::string fate =
      is_left_out(kind)
          ? fmt::format("{} is left out: {}", what, kind.why_left_out)
          : fmt::format("{} becomes {}, which does the same job but can differ in details", what,
                        kind.component);
  diagnostics_->add(Severity::warning, fate, line);
}

// The Collector refuses errors in components that no pipeline uses as well.
void CollectorConverter::check_unused() {
  std::vector<Component> discarded;
  Diagnostics unheard;
  std::vector<Component>* const components = std::exchange(components_, &discarded);
  Diagnostics* const diagnostics = std::exchange(diagnostics_, &unheard);
  if (const YamlNode* all = options_.root.find("extensions"))
    for (const YamlMember& extension : all->members) extensions_.push_back(extension.key);
  for (const Section section :
       {Section::extension, Section::receiver, Section::processor, Section::exporter}) {
    const YamlNode* all = options_.root.find(fmt::format("{}s", name_of(section)));
    if (all == nullptr) continue;
    for (const YamlMember& member : all->members) {
      if (converted_.contains({section, member.key}) || member.key.starts_with('@')) continue;
      convert_instance({section, member.key, nullptr});
      diagnostics->add(
          Severity::info,
          fmt::format("{}/{} is in no pipeline and is left out", name_of(section), member.key),
          member.line);
    }
  }
  components_ = components;
  diagnostics_ = diagnostics;
}

void CollectorConverter::convert_instance(const Instance& instance) {
  const Kind& kind = *kind_of(instance.section, type_of(instance.id));
  const bool is_first = converted_.emplace(instance.section, instance.id).second;
  if (!is_first && (is_shared(kind) || instance.section == Section::receiver)) return;
  const size_t before = components_->size();
  const YamlNode& source = *settings_of(instance.section, instance.id);
  // Unused settings aren't reported if they are generated, or if the whole component is left out.
  const bool is_exempt = kind.type.starts_with('@') || (kind.is_substitute && is_left_out(kind));
  if (options_.wiring == Wiring::as_collector && !is_exempt) {
    write_with_account(instance, kind, source);
  } else {
    write_instance(instance, kind, source);
  }
  for (const Component& made : std::span(*components_).subspan(before))
    origins_[made.id()] = {instance.section, instance.id};
}

void CollectorConverter::write_with_account(const Instance& instance, const Kind& kind,
                                            const YamlNode& source) {
  const SettingsAccount account(source);
  UsedLines used;
  Diagnostics messages;
  SourceReader earlier = std::exchange(reader_, {});
  Diagnostics* const all = std::exchange(diagnostics_, &messages);
  used_ = &used;
  write_instance(instance, kind, account.numbered());
  used_ = nullptr;
  diagnostics_ = all;
  UsedLines reported;
  for (const auto& [number, what] : std::exchange(reader_, std::move(earlier)).errors()) {
    reported.insert(number);
    reader_.mistake(number == 0 ? source.line : account.line_of(number), what);
  }
  for (const Diagnostic& message : messages.all()) {
    reported.insert(message.line);
    all->add(message.severity, message.summary, account.line_of(message.line));
  }
  account.report_rest(fmt::format("{}/{}", name_of(instance.section), instance.id), used, reported,
                      *all);
}

YamlNode CollectorConverter::reshaped(const Kind& kind, std::string_view what, YamlNode settings) {
  const bool is_as_collector = options_.wiring == Wiring::as_collector;
  flatten_authenticators(settings);
  if (is_as_collector) {
    update_older_settings(kind, what, settings, *diagnostics_);
    if (kind.section == Section::exporter || kind.type == "failover")
      reshape_sections(Settings(settings, used_));
    if (kind.type == "transform" || kind.type == "filter" || kind.section == Section::connector)
      lower_words_of_ottl(settings);
    add_collector_defaults(kind, settings);
  } else if (options_.purpose == Purpose::text) {
    drop_lost(kind, what, settings);
  }
  if (kind.section == Section::receiver)
    show_grpc_metadata_to_routes(options_.root, Settings(settings));
  if (kind.reshape != nullptr) kind.reshape(Settings(settings, used_));
  if (kind.reshape_further != nullptr && is_as_collector)
    kind.reshape_further(Settings(settings, used_));
  return settings;
}

void CollectorConverter::write_instance(const Instance& instance, const Kind& kind,
                                        const YamlNode& source) {
  const std::string group = instance.group == nullptr ? "" : instance.group->name;
  Component component{std::string(kind.component), {}};
  component.arguments.label = label_of(kind, group, instance.id);
  const std::string what = fmt::format("{}/{}", name_of(instance.section), instance.id);
  const Schema* schema = find_arguments(options_.catalogue, kind.component);
  if (kind.is_substitute && (options_.wiring == Wiring::by_name || is_left_out(kind)))
    report_substitute(kind, what, source.line);
  if (is_left_out(kind)) return;
  if (kind.type.starts_with('@') && kind.build == nullptr) {
    if (!options_.fill) return reader_.mistake(source.line, what + ": the type is unknown");
    options_.fill(source, component);
    if (!kind.signals.empty()) add_outputs(instance, kind, component.arguments);
    components_->push_back(std::move(component));
    return;
  }
  if (schema == nullptr)
    return reader_.mistake(source.line,
                           fmt::format("{}: this program has no {}", what, kind.component));
  YamlNode settings = reshaped(kind, what, source);
  const size_t before = components_->size();
  if (kind.component == "otelcol.auth.bearer") add_token_file(settings, component.arguments.label);
  const bool has_token_file = components_->size() > before;
  const auto find_handler = [this](std::string_view id) { return handler_of(id); };
  const auto read = [&](const YamlNode& map) {
    SettingsReader(reader_, *diagnostics_, what, find_handler, options_.wiring, used_)
        .read(map, *schema, component.arguments);
  };
  if (kind.build != nullptr) {
    kind.build({settings, options_.root, what, options_.catalogue, reader_, *diagnostics_,
                component, *components_, options_.wiring,
                [&](std::span<const YamlNode> pipelines, Draft& output) {
                  connect(instance.id, pipelines, output);
                },
                read, find_handler, options_.references, used_});
  } else {
    read(settings);
  }
  if (has_token_file)
    component.arguments.set("token",
                            Expression{fmt::format("{}.content", components_->back().id())});
  // A connector that chooses among the pipelines has connected them itself.
  const bool is_connected = kind.section == Section::connector && kind.build != nullptr;
  if (!kind.signals.empty() && !is_connected) add_outputs(instance, kind, component.arguments);
  diagnostics_->add(Severity::info, fmt::format("Converted {} into {}", what, component.id()));
  components_->push_back(std::move(component));
}

void CollectorConverter::warn_of_missing_output(std::string_view connector,
                                                const PipelineGroup& group) {
  const auto receivers = group.all(&Pipeline::receivers);
  if (std::ranges::find(receivers, connector) != receivers.end()) return;
  diagnostics_->add(
      Severity::warning,
      fmt::format("connector/{}: {}.{} has no output, since the pipelines before and after the "
                  "connector have different names; add it by hand",
                  connector, kind_of(Section::connector, type_of(connector))->component,
                  label_of(group.name, name_of(connector))),
      settings_of(Section::connector, connector)->line);
}

void CollectorConverter::convert_group(const PipelineGroup& group) {
  for (const std::string& id : group.all(&Pipeline::receivers))
    if (!is_connector(id)) convert_instance({Section::receiver, id, &group});
  for (const std::string& id : group.all(&Pipeline::processors))
    convert_instance({Section::processor, id, &group});
  const auto exporters = group.all(&Pipeline::exporters);
  for (const std::string& id : exporters)
    if (!is_connector(id)) convert_instance({Section::exporter, id, &group});
  std::set<std::string> connectors;
  if (const YamlNode* all = options_.root.find("connectors"))
    for (const YamlMember& connector : all->members) connectors.insert(connector.key);
  for (const std::string& id : connectors) {
    // Grafana Alloy's text has a copy of each connector in each group, whether it is fed or not.
    const bool is_copied =
        options_.purpose == Purpose::text && !is_shared(*kind_of(Section::connector, type_of(id)));
    const bool is_fed = contains(exporters, id);
    if (is_copied || is_fed) convert_instance({Section::connector, id, &group});
    if (is_copied && is_fed) warn_of_missing_output(id, group);
  }
}

Result<> CollectorConverter::convert(std::vector<Component>& components, Diagnostics& diagnostics) {
  if (const std::string unknown = find_unknown(options_.root, options_.wiring); !unknown.empty())
    return fail(unknown, ErrorKind::invalid);
  components_ = &components;
  diagnostics_ = &diagnostics;
  const YamlNode* service = options_.root.find("service");
  if (const YamlNode* list = service->find("extensions"))
    for (const YamlNode& extension : list->items) extensions_.push_back(extension.text);
  TRY(groups_, read_pipelines(*service->find("pipelines"), options_.wiring));
  TRY(check_copies(options_.root, *service->find("pipelines")));
  if (options_.wiring == Wiring::as_collector) find_label_owners();
  for (const std::string& id : extensions_) convert_instance({Section::extension, id, nullptr});
  for (const PipelineGroup& group : groups_) convert_group(group);
  YamlNode ids{.kind = YamlNode::Kind::map};
  for (const auto& [ours, origin] : origins_)
    ids.members.push_back({ours, 0, text_node(origin.second)});
  if (options_.wiring == Wiring::as_collector)
    identify_own_telemetry(options_.root, reader_.text_map(ids), reader_, components, diagnostics);
  // The Collector refuses unknown keys, as a conversion to text does.
  const Purpose purpose = options_.wiring == Wiring::by_name ? options_.purpose : Purpose::text;
  check_outlines(options_.root, service_outlines, purpose, reader_, diagnostics);
  for (const YamlMember& pipeline : service->find("pipelines")->members)
    check_outlines(pipeline.value, pipeline_outlines, purpose, reader_, diagnostics);
  if (options_.purpose == Purpose::text) check_unused();
  return reader_.result();
}

}  // namespace alloy::convert::otelcol
