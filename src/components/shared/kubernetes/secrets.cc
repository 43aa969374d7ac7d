#include "components/shared/kubernetes/secrets.h"

#include "text/base64.h"

namespace alloy::kubernetes {
namespace {

constexpr Duration fetch_timeout = 15s;

}  // namespace

Result<std::string> Secrets::secret(const std::string& name_space, JsonNode selector) {
  return value({true, name_space, std::string(selector["name"].text())}, selector["key"].text());
}

Result<std::string> Secrets::secret_or_config_map(const std::string& name_space,
                                                  JsonNode selector) {
  if (selector["secret"]) return secret(name_space, selector["secret"]);
  const JsonNode map = selector["configMap"];
  if (!map) return fail("neither Secret or ConfigMap are specified");
  return value({false, name_space, std::string(map["name"].text())}, map["key"].text());
}

Result<std::string> Secrets::value(Name name, std::string_view key) {
  const auto known = known_.find(name);
  if (known == known_.end() || !fetched_.contains(name)) {
    missing_.insert(std::move(name));
    return fail("not asked for yet", ErrorKind::not_found);
  }
  TRY(const Data& data, known->second);
  const auto found = data.find(key);
  if (found == data.end())
    return fail(fmt::format("{} {}/{} has no field {}", name.is_secret ? "secret" : "configmap",
                            name.name_space, name.name, key));
  return found->second;
}

Result<Secrets::Data> Secrets::read(std::string_view body, bool is_secret) {
  TRY(const auto document, JsonDocument::parse(body));
  Data data;
  for (const auto& [key, value] : document.root()["data"].members()) {
    std::string text(value.text());
    if (is_secret) {
      TRY(text, decode_base64(text, Base64Alphabet::standard));
    }
    data.emplace(key, std::move(text));
  }
  TRY(document.check());
  return data;
}

void Secrets::forget() {
  if (!known_.empty()) former_ = std::exchange(known_, {});
  has_failed_ = is_incomplete_ = false;
  expire();
}

void Secrets::inherit(Secrets earlier) {
  former_ = std::move(earlier.known_);
  former_.merge(earlier.former_);
}

Task<> Secrets::fetch(Secrets* self, StopToken stop) {
  for (const Name& name : std::exchange(self->missing_, {})) {
    const auto body = co_await self->client_->get(
        core_path(name.name_space, name.is_secret ? "secrets" : "configmaps", name.name),
        fetch_timeout, stop);
    if (stop.stop_requested()) co_return;
    self->fetched_.insert(name);
    if (body) {
      self->known_.insert_or_assign(name, read(*body, name.is_secret));
      continue;
    }
    const bool is_gone = body.error().kind() == ErrorKind::not_found;
    if (!is_gone) self->has_failed_ = true;
    if (const auto expired = self->known_.find(name); expired != self->known_.end())
      self->former_.insert_or_assign(name, expired->second);
    const auto former = self->former_.find(name);
    if (!is_gone && former != self->former_.end() && former->second) {
      self->known_.insert_or_assign(name, former->second);
    } else {
      self->is_incomplete_ |= !is_gone && body.error().kind() != ErrorKind::invalid;
      self->known_.insert_or_assign(name, fail(body.error().message()));
    }
  }
}

}  // namespace alloy::kubernetes
