#include "runtime/graph/argument_type.h"

#include <algorithm>
#include <array>
#include <ranges>

#include <fmt/ranges.h>

#include "base/formats/url_credentials.h"
#include "base/text.h"
#include "runtime/graph/blocks.h"
#include "schema/decode.h"
#include "signals/logs_receiver.h"
#include "signals/metrics_receiver.h"
#include "signals/otlp/consumer.h"
#include "signals/profiles_receiver.h"
#include "syntax/literal.h"
#include "values/convert.h"

namespace alloy::runtime {
namespace {

using OtelReceiver = Receiver<otlp::Batch>;

constexpr size_t containers_max = 16;

std::unexpected<ValueError> should_be(std::string_view wanted, const Value& value) {
  return std::unexpected(
      ValueError::failed(value, fmt::format("should be {}, got {}", wanted, value.describe())));
}

template <ValueType wanted>
Converted<Value> accept_plain(const Value& value) {
  if (value.type() == wanted || (wanted == ValueType::object && value.to_object())) return value;
  return std::unexpected(ValueError::wrong_type(value, wanted));
}

// The content of a file is a capsule even if it is not secret, so capsules are converted too.
Converted<Value> accept_string(const Value& value) {
  if (value.is_null() || value.is_number()) return should_be("string", value);
  auto text = to_text(value);
  if (!text) return std::unexpected(text.error());
  return value.is_string() ? value : Value::string(*std::move(text));
}

Converted<Value> accept_secret(const Value& value) {
  if (!value.is_string() && value.secret() == nullptr) return should_be("secret", value);
  return encapsulate(*to_secret(value));
}

Converted<Value> accept_duration(const Value& value) {
  if (!value.is_string()) return should_be("duration", value);
  const auto duration = decode_value<Duration>(value);
  if (!duration) return std::unexpected(duration.error());
  return value;
}

template <class Kind>
bool is_receiver(const Value& value) {
  return !value.is_null() && decode_value<std::shared_ptr<Kind>>(value).has_value();
}

template <class... Receivers>
Converted<Value> accept_receiver(const Value& value) {
  if ((is_receiver<Receivers>(value) || ...)) return value;
  return should_be(
      fmt::format("{}", fmt::join(std::array{CapsuleTraits<Receivers>::name...}, " or ")), value);
}

struct NamedType {
  std::string_view name;
  Converted<Value> (*accept)(const Value& value);
};

constexpr std::array named_types = {
    NamedType{"any", nullptr},
    NamedType{"bool", accept_plain<ValueType::boolean>},
    NamedType{"number", accept_plain<ValueType::number>},
    NamedType{"string", accept_string},
    NamedType{"secret", accept_secret},
    NamedType{"duration", accept_duration},
    NamedType{"list", accept_plain<ValueType::array>},
    NamedType{"object", accept_plain<ValueType::object>},
    NamedType{"receiver",
              accept_receiver<MetricsReceiver, LogsReceiver, OtelReceiver, ProfilesReceiver>},
    NamedType{"metrics_receiver", accept_receiver<MetricsReceiver>},
    NamedType{"logs_receiver", accept_receiver<LogsReceiver>},
    NamedType{"otel_receiver", accept_receiver<OtelReceiver>},
    NamedType{"profiles_receiver", accept_receiver<ProfilesReceiver>},
};

}  // namespace

Result<ArgumentType> ArgumentType::parse(std::string_view text) {
  ArgumentType type;
  std::string_view rest = trim(text);
  while (rest.ends_with(')') && type.containers_.size() < containers_max) {
    const std::string_view name = rest.substr(0, rest.find('('));
    if (name != "list" && name != "object" && name != "map") break;
    type.containers_.push_back(name == "list" ? ValueType::array : ValueType::object);
    rest = trim(rest.substr(name.size() + 1, rest.size() - name.size() - 2));
  }
  const auto named =
      std::ranges::find(named_types, rest == "map" ? "object" : rest, &NamedType::name);
  if (named == named_types.end()) {
    return fail(
        fmt::format("type {} is none of {}, list(TYPE) and object(TYPE)", quote(text),
                    fmt::join(named_types | std::views::transform(&NamedType::name), ", ")));
  }
  type.accept_innermost_ = named->accept;
  return type;
}

ArgumentType ArgumentType::written_in(const syntax::BlockStatement& argument) {
  const auto* text = literal_of(argument, "type", syntax::TokenKind::string);
  if (text == nullptr) return {};
  ArgumentType type = parse(syntax::unquote(text->text).value_or("")).value_or(ArgumentType());
  // If `optional` is not a literal, null is allowed here, and the module checks it later.
  const auto* optional = literal_of(argument, "optional", syntax::TokenKind::boolean);
  type.allows_null_ = optional != nullptr ? optional->text == "true"
                                          : find_attribute(argument.body, "optional") != nullptr;
  type.is_credential_ = carries_credentials(argument.label);
  return type;
}

Converted<Value> ArgumentType::accept(const Value& value) const {
  return allows_null_ && value.is_null() ? value : accept_from(0, value);
}

Evaluation ArgumentType::quoting(Evaluation evaluation) const {
  if (accept_innermost_ == accept_secret || is_credential_) evaluation.quoting = Quoting::masked;
  return evaluation;
}

Evaluated<Value> ArgumentType::accept(const syntax::Expression& written, const Value& value,
                                      const Evaluation& evaluation) const {
  auto accepted = accept(value);
  if (accepted) return *std::move(accepted);
  syntax::Diagnostic error =
      locate(written, value, accepted.error(), quoting(evaluation)).diagnostic();
  // A null value has no source position, so the error points at the whole expression.
  if (!error.range.start.valid()) {
    error = {.range = {std::string(evaluation.file), written.start, written.end},
             .message = "null " + accepted.error().predicate()};
  }
  return std::unexpected(EvaluationError::at(std::move(error)));
}

Converted<Value> ArgumentType::accept_from(size_t level, const Value& value) const {
  if (level == containers_.size()) return accept_innermost_ ? accept_innermost_(value) : value;
  // Only texts are converted. Other containers stay as they are, since a list of targets is cheap
  // to pass on.
  const bool converts = accept_innermost_ == accept_secret || accept_innermost_ == accept_string;
  if (containers_[level] == ValueType::array) {
    if (!value.is_array()) return accept_plain<ValueType::array>(value);
    std::vector<Value> elements;
    for (size_t i = 0; i < value.as_array()->size(); ++i) {
      auto element = accept_from(level + 1, value.as_array()->at(i));
      if (!element) return std::unexpected(std::move(element).error().inside(i));
      if (converts) elements.push_back(*std::move(element));
    }
    return converts ? Value::array(std::move(elements)) : value;
  }
  const ObjectPointer object = value.to_object();
  if (object == nullptr) return accept_plain<ValueType::object>(value);
  std::vector<Object::Member> members;
  for (const auto& [key, member] : object->members()) {
    auto element = accept_from(level + 1, member);
    if (!element) return std::unexpected(std::move(element).error().inside(key));
    if (converts) members.push_back({key, *std::move(element)});
  }
  return converts ? Value::object(Object::sorted(std::move(members))) : value;
}

}  // namespace alloy::runtime
