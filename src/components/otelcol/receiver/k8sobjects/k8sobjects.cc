// otelcol.receiver.k8sobjects turns objects of a Kubernetes cluster, or their changes, into logs.
#include <algorithm>

#include "base/contains.h"
#include "components/otelcol/receiver/k8sobjects/object_records.h"
#include "components/otelcol/shared/receiving/fetching_receiver.h"
#include "components/otelcol/shared/receiving/object_reader.h"
#include "components/otelcol/shared/receiving/switches.h"
#include "services/identity.h"

namespace alloy::otelcol::receiver_k8sobjects {
namespace {

using kubernetes::ObjectNews;

enum class Mode : unsigned char { pull, watch };
constexpr auto enum_names(Mode) {
  return std::array{EnumName{Mode::pull, "pull"}, EnumName{Mode::watch, "watch"}};
}

struct ObjectsArguments {
  std::string name;
  std::string group;
  Mode mode = Mode::pull;
  std::vector<std::string> namespaces;
  std::vector<ValueFilter> exclude_namespaces;
  std::string label_selector;
  std::string field_selector;
  Duration interval = 0s;
  Duration initial_delay = 0s;
  std::string resource_version;
  std::vector<std::string> exclude_watch_type;

  static constexpr auto schema() {
    using T = ObjectsArguments;
    return fields(
        required<&T::name>("name", "Plural name of the kind, such as `pods`."),
        optional<&T::group>("group", "API group to look into first; by default the core group."),
        optional<&T::mode>("mode", "`pull` lists all objects, and `watch` follows their changes."),
        optional<&T::namespaces>("namespaces", "Namespaces to read; all by default."),
        optional<&T::label_selector>("label_selector", "Selects objects by their labels."),
        optional<&T::field_selector>("field_selector", "Selects objects by their fields."),
        optional<&T::interval>("interval", "How often to pull; 0 means the receiver's interval."),
        optional<&T::initial_delay>("initial_delay", "Delay before the first pull."),
        optional<&T::resource_version>(
            "resource_version", "Version after which a watch begins, or that each pull reads."),
        optional<&T::exclude_watch_type>("exclude_watch_type",
                                         "Changes to leave out: `ADDED`, `MODIFIED` or `DELETED`."),
        blocks<&T::exclude_namespaces>("exclude_namespaces", "Namespaces to leave out."));
  }
  Result<> validate() const {
    // BOOKMARK and ERROR never become records.
    constexpr std::string_view types[] = {"ADDED", "MODIFIED", "DELETED", "BOOKMARK", "ERROR"};
    for (const std::string& type : exclude_watch_type)
      if (!contains(types, std::string_view(type)))
        return fail(fmt::format("exclude_watch_type has the unknown type \"{}\"", type));
    if (name.empty()) return fail("name must not be empty");
    if (interval < 0s) return fail("interval must not be negative");
    if (mode == Mode::pull && !exclude_watch_type.empty())
      return fail("exclude_watch_type can only be used with watch mode");
    if (mode == Mode::watch && initial_delay != 0s)
      return fail("initial_delay can only be used with pull mode");
    if (!namespaces.empty() && !exclude_namespaces.empty())
      return fail("namespaces and exclude_namespaces cannot both be set");
    return {};
  }
  bool operator==(const ObjectsArguments&) const = default;

  bool excludes(std::string_view name_space) const {
    return !name_space.empty() && std::ranges::any_of(exclude_namespaces, [&](const auto& filter) {
      return filter.matches(name_space);
    });
  }

  // Returns the type for the record, which is empty in a pull, or nothing if it is left out.
  std::optional<std::string_view> type_of(ObjectNews::Kind kind) const {
    using enum ObjectNews::Kind;
    const auto wanted = [&](std::string_view type) {
      return contains(exclude_watch_type, type) ? std::nullopt : std::optional(type);
    };
    if (mode == Mode::pull) return "";
    if (kind == listed) return "ADDED";
    // A missed change may be ADDED or MODIFIED, so it is only left out if both are excluded.
    if (kind == missed) return wanted("ADDED") ? "ADDED" : wanted("MODIFIED");
    return wanted(kind == added ? "ADDED" : kind == modified ? "MODIFIED" : "DELETED");
  }
};

struct Arguments {
  ObjectReaderArguments reader;
  Duration interval = 1h;
  MissingKind error_mode = MissingKind::propagate;
  bool include_initial_state = false;
  std::vector<ObjectsArguments> objects;
  OutputArguments output;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(
        inlined<&T::reader>(), optional<&T::interval>("interval", "How often to pull."),
        optional<&T::error_mode>("error_mode",
                                 "What a kind that the cluster lacks leads to: `propagate` is "
                                 "unhealthy, `ignore` logs it, and `silent` does neither."),
        optional<&T::include_initial_state>(
            "include_initial_state", "Whether a new watch begins with all objects that exist."),
        blocks<&T::objects>("objects", "A kind of object to read."),
        required_block<&T::output>("output", "Components that receive the logs."));
  }
  Result<> validate() const {
    if (objects.empty()) return fail("at least one objects block is required");
    if (interval < 0s) return fail("interval must not be negative");
    for (const ObjectsArguments& each : objects) {
      if (each.mode != Mode::pull) continue;
      if (include_initial_state)
        return fail(each.name + ": include_initial_state can only be used with watch mode");
      if (each.initial_delay >= interval_of(each))
        return fail(each.name + ": initial_delay must be less than interval");
    }
    return {};
  }
  bool operator==(const Arguments&) const = default;

  Duration interval_of(const ObjectsArguments& each) const {
    return each.interval > 0s ? each.interval : interval > 0s ? interval : 1h;
  }
};

class K8sObjects final : public FetchingReceiver<Arguments> {
 public:
  explicit K8sObjects(Options options) : FetchingReceiver(std::move(options), "k8s_objects") {
    if (const auto* identity = this->options().services.find<Identity>())
      version_ = identity->version;
  }

 private:
  Task<> receive(const Arguments* arguments, StopToken stop) override {
    if (!forwarder().has(otlp::Signal::logs)) co_return;
    std::vector<WantedObjects> wanted;
    for (const ObjectsArguments& each : arguments->objects) {
      wanted.push_back({.plural = each.name,
                        .group = each.group,
                        .if_missing = arguments->error_mode,
                        .namespaces = each.namespaces,
                        .selectors = {.label = each.label_selector, .field = each.field_selector},
                        .version = each.resource_version,
                        .initial_delay = each.initial_delay,
                        .lists_all = arguments->include_initial_state,
                        .take = std::bind_front(&K8sObjects::take, this, &each)});
      if (each.mode == Mode::pull) wanted.back().pull_interval = arguments->interval_of(each);
    }
    co_await read_objects(&options(), &owner_, arguments->reader, std::move(wanted),
                          std::move(stop));
  }

  Task<bool> take(const ObjectsArguments* objects, const kubernetes::ApiResource* resource,
                  std::span<const ObjectNews> news, StopToken stop) {
    const otlp::Part logs = make_logs(*objects, *resource, news);
    co_return co_await pass_on(otlp::Signal::logs, logs.encoded, logs.items, "http",
                               std::move(stop));
  }

  otlp::Part make_logs(const ObjectsArguments& objects, const kubernetes::ApiResource& resource,
                       std::span<const ObjectNews> news) {
    ObjectRecords records(resource, version_, clock().wall());
    for (const auto& [kind, object] : news) {
      const auto type = objects.type_of(kind);
      if (!type || objects.excludes(object->meta.name_space)) continue;
      if (const auto added = records.add(*object, *type); !added) {
        forwarder().count_dropped_records("malformed", 1);
        logger().error("an object can't be read",
                       {{"object", object->key()}, {"err", added.error()}});
      }
    }
    return records.build();
  }

  std::string version_;
  PositionsOwner owner_{options()};
};

}  // namespace
}  // namespace alloy::otelcol::receiver_k8sobjects

namespace alloy {

extern constexpr ComponentType otelcol_receiver_k8sobjects = {
    .name = "otelcol.receiver.k8sobjects",
    .doc = "Turns objects of a Kubernetes cluster, or their changes, into logs.",
    .stability = Stability::experimental,
    .is_ours = true,
    .supports_live_debugging = true,
    .arguments = &schema_of<otelcol::receiver_k8sobjects::Arguments>,
    .create = create<otelcol::receiver_k8sobjects::K8sObjects>,
};

}  // namespace alloy
