#include "components/prometheus/exporter/snmp/device.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/memory/memory_share.h"
#include "components/prometheus/exporter/snmp/value_text.h"

namespace alloy::prometheus::exporter_snmp {
namespace {

constexpr size_t values_max = 1'000'000;  // More values mean that the device's walk loops.

class Reader {
 public:
  Reader(net::SnmpClient* client, std::shared_ptr<const Module> module, int version,
         WalkSettings settings)
      : client_(client), module_(std::move(module)), version_(version), settings_(settings) {}

  Task<Result<Values>> read();

 private:
  Task<Result<>> get(std::vector<ObjectId> ids);
  Task<Result<Values>> walk(ObjectId start);
  // Counts the memory that a variable takes, and fails once all of them take too much.
  Result<> make_room(const net::SnmpVariable& variable);
  // Applies the module's filters to the lists of objects to get and to walk.
  Task<> apply_filters(std::vector<ObjectId>* gets, std::vector<ObjectId>* walks);

  net::SnmpClient* const client_;
  const std::shared_ptr<const Module> module_;
  const int version_;
  const WalkSettings settings_;
  Values values_;
  size_t bytes_ = 0;
};

net::SnmpPdu query_of(net::SnmpPdu::Type type, std::span<const ObjectId> ids) {
  net::SnmpPdu pdu{.type = type};
  for (const ObjectId& id : ids) pdu.variables.push_back({.id = id});
  return pdu;
}

Result<> Reader::make_room(const net::SnmpVariable& variable) {
  constexpr size_t bytes_max = size_t{256} << 20;
  bytes_ +=
      variable.bytes.size() + sizeof(uint32_t) * (2 * variable.id.size() + variable.object.size());
  if (bytes_ > bytes_of_share({.parts = 2, .bytes_max = bytes_max}))
    return fail("the device has too many values");
  return {};
}

Task<Result<>> Reader::get(std::vector<ObjectId> ids) {
  size_t at = 0;
  while (at < ids.size()) {
    const size_t count = std::min<size_t>(settings_.max_repetitions, ids.size() - at);
    CO_TRY(const net::SnmpPdu answer,
           co_await client_->ask(
               query_of(net::SnmpPdu::Type::get, std::span(ids).subspan(at, count))));
    if (answer.error_status != 0) {
      // SNMPv1 fails the whole request if one object is missing, and says which.
      const auto bad = static_cast<size_t>(std::max(answer.error_index, 0));
      if (version_ != 1 || answer.error_status != 2 || bad == 0 || bad > count)
        co_return fail(fmt::format("the device answered with error {}", answer.error_status));
      ids.erase(ids.begin() + static_cast<ptrdiff_t>(at + bad - 1));
      continue;
    }
    for (const net::SnmpVariable& variable : answer.variables) {
      if (variable.kind == net::SnmpVariable::Kind::none) continue;
      CO_TRY(make_room(variable));
      values_.insert_or_assign(variable.id, variable);
    }
    at += count;
  }
  co_return Result<>();
}

Task<Result<Values>> Reader::walk(ObjectId start) {
  using Type = net::SnmpPdu::Type;
  Type type = version_ > 1 ? Type::bulk : Type::get_next;
  Values found;
  ObjectId last = start;
  while (found.size() < values_max) {
    net::SnmpPdu query = query_of(type, {&last, 1});
    if (type == Type::bulk) query.error_index = static_cast<int32_t>(settings_.max_repetitions);
    CO_TRY(const net::SnmpPdu answer, co_await client_->ask(std::move(query)));
    // Devices end a walk with all kinds of errors.
    if (answer.error_status != 0 || answer.variables.empty()) co_return found;
    const size_t size_before = found.size();
    bool has_ended = false;
    for (const net::SnmpVariable& variable : answer.variables) {
      if (variable.kind == net::SnmpVariable::Kind::none) co_return found;
      has_ended = !starts_with(variable.id, start);
      if (has_ended) break;
      CO_TRY(make_room(variable));
      found.insert_or_assign(variable.id, variable);
      last = variable.id;
    }
    if (found.empty() && type != Type::get) {
      type = Type::get;  // An empty walk may be of a scalar, so try a get.
    } else if (has_ended || type == Type::get) {
      co_return found;
    } else if (found.size() == size_before) {  // The device's walk loops.
      if (module_->allows_disorder) co_return found;
      co_return fail("OID not increasing: " + write_object_id(last));
    }
  }
  co_return fail("the device has too many values");
}

Task<> Reader::apply_filters(std::vector<ObjectId>* gets, std::vector<ObjectId>* walks) {
  for (const Filter& filter : module_->filters) {
    const auto found = co_await walk(filter.object);
    if (!found) continue;  // Without the filter, its targets are walked in full.
    for (const ObjectId& target : filter.targets) {
      std::erase(*walks, target);
      std::erase_if(*gets, [&](const ObjectId& id) { return starts_with(id, target); });
      for (const auto& [id, variable] : *found) {
        const std::string text = text_of(variable, ValueType::display_string, {});
        const auto matches = [&](const SearchExpression& value) { return value.matches(text); };
        if (std::ranges::none_of(filter.values, matches)) continue;
        ObjectId wanted = target;
        wanted.insert(wanted.end(), id.begin() + static_cast<ptrdiff_t>(filter.object.size()),
                      id.end());
        gets->push_back(std::move(wanted));
      }
    }
  }
}

Task<Result<Values>> Reader::read() {
  std::vector<ObjectId> gets = module_->get;
  std::vector<ObjectId> walks = module_->walk;
  co_await apply_filters(&gets, &walks);
  CO_TRY(co_await get(std::move(gets)));
  for (const ObjectId& start : walks) {
    CO_TRY(Values found, co_await walk(start));
    values_.merge(found);
  }
  co_return std::move(values_);
}

}  // namespace

Task<Result<Values>> read_device(net::SnmpClient* client, std::shared_ptr<const Module> module,
                                 int version, WalkSettings settings) {
  Reader reader(client, std::move(module), version, settings);
  co_return co_await reader.read();
}

}  // namespace alloy::prometheus::exporter_snmp
