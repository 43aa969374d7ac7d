#include "app/testing/test_doubles.h"

#include <algorithm>
#include <array>

#include "app/testing/outputs.h"
#include "app/testing/recorder.h"
#include "base/contains.h"
#include "base/formats/closest_name.h"
#include "base/text.h"
#include "component/registry.h"
#include "components/otelcol/shared/auth.h"
#include "runtime/graph/blocks.h"
#include "schema/decode.h"

namespace alloy::app::testing {
namespace {

bool is_receiver(const MemberType& type) {
  constexpr std::array names = {
      CapsuleTraits<LogsReceiver>::name, CapsuleTraits<MetricsReceiver>::name,
      CapsuleTraits<Receiver<otlp::Batch>>::name, CapsuleTraits<ProfilesReceiver>::name};
  return type.kind == MemberKind::custom && contains(names, type.name);
}

// A test gives this text in place of a module from the network.
struct ModuleText {
  std::string content;

  static constexpr auto schema() {
    return fields(required<&ModuleText::content>("content", "Text of the module."));
  }
};

const ComponentType& git_import() {
  static const ComponentType type = {.name = "import.git",
                                     .arguments = &runtime::import_git_schema(),
                                     .exports = &schema_of<ModuleText>};
  return type;
}

// Returns the type of the component that is created. An import counts as a component here.
const ComponentType& type_of(const Options& options) {
  std::string_view name = options.id;
  if (name.starts_with("import.git.")) return git_import();
  if (!options.label.empty()) name.remove_suffix(options.label.size() + 1);
  if (name.starts_with("import.http.")) name = "remote.http";
  const auto types = built_in_components();
  const auto found = std::ranges::find(types, name, &ComponentType::name);
  ASSERT(found != types.end());
  return **found;
}

std::unique_ptr<Component> create_played(Options options) {
  TestDoubles& doubles = options.services.get<TestDoubles>();
  const ComponentType& type = type_of(options);
  return doubles.create(type, std::move(options));
}

struct PlayedComponents {
  std::vector<ComponentType> types;
  std::vector<const ComponentType*> list;

  PlayedComponents() {
    for (const ComponentType* type : built_in_components()) types.push_back(*type);
    types.push_back(git_import());
    for (ComponentType& type : types) type.create = &create_played;
    for (const ComponentType& type : types) list.push_back(&type);
  }
};

// Passes data on to the receivers that the arguments of a stand-in list at that time.
template <class Batch>
class Passage final : public Receiver<Batch> {
 public:
  explicit Passage(std::shared_ptr<const Value> arguments) : arguments_(std::move(arguments)) {}
  Result<> receive(const Batch& batch) override { return hand_on(*arguments_, batch); }

 private:
  const std::shared_ptr<const Value> arguments_;
};

// Without it, a server's guard would count as empty.
struct PlayedAuthenticator final : otelcol::AuthHandler {
  void identify(outgoing::DestinationIdentity&) const override {}
  bool serves_clients() const override { return true; }
  bool serves_servers() const override { return true; }
};

// Calls `visit` for each attribute of a struct, also those that it shares with others.
template <class Visitor>
void visit_members(const Schema& schema, void* object, const Visitor& visit) {
  for (const Field& field : schema.fields) {
    if (field.kind == FieldKind::inlined) {
      visit_members(field.type->schema(), field.member(object), visit);
    } else {
      visit(field, field.member(object));
    }
  }
}

}  // namespace

bool runs_for_real(const ComponentType& type) { return type.is_pure; }

std::span<const ComponentType* const> stubbed_components() {
  static const PlayedComponents stubbed;
  return stubbed.list;
}

// The test plays this component: it exports, notes and hands on, but does nothing by itself.
class TestDoubles::Stub final : public Component {
 public:
  Stub(Options options, const ComponentType& type, Role& role, const SeriesStore& store)
      : Component(std::move(options)), type_(type), role_(role) {
    role_.stub = this;
    const std::string name = this->options().id + ".receiver";
    receivers_ = {make_receiver<LogBatch>(name, store), make_receiver<MetricBatch>(name, store),
                  make_receiver<otlp::Batch>(name, store),
                  make_receiver<ProfileBatch>(name, store)};
  }
  ~Stub() override {
    if (role_.stub == this) role_.stub = nullptr;  // Else another one has taken over.
  }

  std::shared_ptr<const void> shown(std::shared_ptr<const void> applied) const override {
    return applied;
  }
  Task<Result<>> apply(std::shared_ptr<const void> arguments) override {
    if (role_.exports == nullptr && options().id.starts_with("import."))
      co_return fail("a test has no network: say with `modules` where the module lies");
    if (role_.has_start_rules && type_.check_start != nullptr)
      CO_TRY(type_.check_start(arguments.get(), options().stability_min));
    *arguments_ = encode(*type_.arguments, arguments.get());
    co_return publish();
  }

  // Exports what the test says, and for the rest defaults and receivers that note what arrives.
  Result<> publish() {
    if (type_.exports == nullptr) return {};
    const std::shared_ptr<void> exports = type_.exports->create();
    std::vector<std::string_view> names;
    Result<> result;
    visit_members(*type_.exports, exports.get(), [&](const Field& field, void* member) {
      names.push_back(field.name);
      const Value* said = role_.exports != nullptr ? role_.exports->find(field.name) : nullptr;
      if (said != nullptr) {
        if (const auto decoded = decode_value(*field.type, *said, member); !decoded && result)
          result = fail(fmt::format("{}: {}", field.name, decoded.error().to_string()));
      } else if (field.type->name == CapsuleTraits<otelcol::AuthHandler>::name) {
        (void)decode_value(*field.type, authenticator_, member);
      } else if (is_receiver(*field.type)) {
        for (const Value& receiver : receivers_)
          if (field.type->custom->decode(receiver, member)) break;
      }
    });
    TRY(result);
    TRY(check_names(names));
    options().host.set_exports(exports);
    return {};
  }

 private:
  template <class Batch>
  Value make_receiver(const std::string& name, const SeriesStore& store) {
    const ReceiverPointer<Batch> receiver = std::make_shared<Recorder<Batch>>(
        name, role_.arrivals, store, std::make_shared<Passage<Batch>>(arguments_));
    return encapsulate(receiver);
  }

  Result<> check_names(std::span<const std::string_view> names) const {
    if (role_.exports == nullptr) return {};
    for (const Object::Member& member : role_.exports->members()) {
      if (contains(names, member.key)) continue;
      const std::string hint = did_you_mean(member.key, names);
      return fail(fmt::format("{} does not export {}{}{}", type_.name, quote(member.key),
                              hint.empty() ? "" : ": ", hint));
    }
    return {};
  }

  const ComponentType& type_;
  Role& role_;
  const std::shared_ptr<Value> arguments_ = std::make_shared<Value>();
  std::array<Value, 4> receivers_;
  const Value authenticator_ =
      encapsulate(otelcol::AuthHandlerPointer(std::make_shared<PlayedAuthenticator>()));
};

// Stands between a real component and the program, to note what arrives at its receivers.
class TestDoubles::Tap final : public ComponentHost {
 public:
  Tap(const Options& options, const ComponentType& type, Role& role, const SeriesStore& store)
      : host_(options.host), name_(options.id), type_(type), role_(role), store_(store) {}

  void set_health(HealthState state, std::string message) override {
    host_.set_health(state, std::move(message));
  }
  void set_exports(std::shared_ptr<const void> exports) override {
    const Value values = encode(*type_.exports, exports.get());
    const std::shared_ptr<void> tapped = type_.exports->create();
    visit_members(*type_.exports, tapped.get(), [&](const Field& field, void* member) {
      const Value& value = *values.as_object()->find(field.name);
      const auto decoded =
          decode_value(*field.type, is_receiver(*field.type) ? recorder_for(value) : value, member);
      ASSERT(decoded);
    });
    host_.set_exports(tapped);
  }

 private:
  // The same one for the same receiver, so that exports which didn't change still don't.
  Value recorder_for(const Value& receiver) {
    for (const auto& [known, recorder] : recorders_)
      if (equal(known, receiver)) return recorder;
    Value recorder = record<LogBatch>(receiver);
    if (recorder.is_null()) recorder = record<MetricBatch>(receiver);
    if (recorder.is_null()) recorder = record<otlp::Batch>(receiver);
    if (recorder.is_null()) recorder = record<ProfileBatch>(receiver);
    recorders_.emplace_back(receiver, recorder);
    return recorder;
  }

  // Null if it is no receiver of such batches.
  template <class Batch>
  Value record(const Value& receiver) {
    auto next = decode_value<ReceiverPointer<Batch>>(receiver);
    if (!next || *next == nullptr) return {};
    const ReceiverPointer<Batch> recorder = std::make_shared<Recorder<Batch>>(
        name_ + ".receiver", role_.arrivals, store_, *std::move(next));
    return encapsulate(recorder);
  }

  ComponentHost& host_;
  const std::string name_;
  const ComponentType& type_;
  Role& role_;
  const SeriesStore& store_;
  std::vector<std::pair<Value, Value>> recorders_;
};

TestDoubles::TestDoubles(SeriesStore& store) : store_(store) {}
TestDoubles::~TestDoubles() = default;

Result<> TestDoubles::set_exports(const std::string& id, ObjectPointer exports) {
  Role& role = roles_[id];
  if (role.is_real) {
    return fail(fmt::format("{} really runs: say what it exports before anything else happens", id),
                ErrorKind::invalid);
  }
  role.exports = std::move(exports);
  return role.stub != nullptr ? role.stub->publish() : Result<>();
}

std::vector<Item> TestDoubles::take_arrivals(const std::string& id) {
  return std::exchange(roles_[id].arrivals, {});
}

std::unique_ptr<Component> TestDoubles::create(const ComponentType& real, Options options) {
  const std::string id = options.global_id();
  Role& role = roles_[id];
  role.has_start_rules = ruled_.contains(options.id);
  if (role.exports != nullptr || !runs_for_real(real))
    return std::make_unique<Stub>(std::move(options), real, role, store_);
  role.is_real = true;
  if (!watched_.contains(id)) return real.create(std::move(options));
  taps_.push_back(std::make_unique<Tap>(options, real, role, store_));
  return real.create({.id = std::move(options.id),
                      .label = std::move(options.label),
                      .module_path = std::move(options.module_path),
                      .data_path = std::move(options.data_path),
                      .logger = std::move(options.logger),
                      .metrics = options.metrics,
                      .executor = options.executor,
                      .strand = std::move(options.strand),
                      .clock = options.clock,
                      .services = options.services,
                      .stability_min = options.stability_min,
                      .host = *taps_.back()});
}

}  // namespace alloy::app::testing
