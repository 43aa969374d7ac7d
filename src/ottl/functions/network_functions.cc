// Converters of addresses and of what clients say of themselves.
#include <algorithm>
#include <arpa/inet.h>
#include <array>

#include <fmt/format.h>

#include "base/text.h"
#include "net/url.h"
#include "ottl/function.h"
#include "ottl/text/user_agent.h"
#include "text/base64.h"
#include "text/digest.h"
#include "text/go_strings.h"
#include "text/number_text.h"
#include "text/url_escape.h"

namespace alloy::ottl {
namespace {

// The 4 or 16 bytes of an address; IPv4 within IPv6 counts as IPv4.
std::optional<std::string> address_bytes(std::string_view text) {
  const std::string terminated(text);
  std::array<char, 16> bytes{};
  if (inet_pton(AF_INET, terminated.c_str(), bytes.data()) == 1)
    return std::string(bytes.data(), 4);
  if (inet_pton(AF_INET6, terminated.c_str(), bytes.data()) != 1) return std::nullopt;
  const std::string whole(bytes.data(), 16);
  constexpr std::string_view mapped("\0\0\0\0\0\0\0\0\0\0\xff\xff", 12);
  return whole.starts_with(mapped) ? whole.substr(12) : whole;
}

struct Network {
  std::string address;
  size_t bits = 0;

  static Result<Network> parse(std::string_view text) {
    const size_t slash = std::min(text.find('/'), text.size());
    const auto address = address_bytes(text.substr(0, slash));
    const auto bits = slash < text.size() ? parse_integer(text.substr(slash + 1)) : std::nullopt;
    if (!address || !bits || *bits < 0 || static_cast<size_t>(*bits) > address->size() * 8) {
      return fail(fmt::format("invalid CIDR address: {}", text));
    }
    return Network{.address = *address, .bits = static_cast<size_t>(*bits)};
  }
  bool contains(const std::string& other) const {
    if (other.size() != address.size()) return false;
    const size_t whole = bits / 8;
    if (!other.starts_with(std::string_view(address).substr(0, whole))) return false;
    if (bits % 8 == 0) return true;
    const auto difference = static_cast<unsigned char>(address[whole] ^ other[whole]);
    return difference >> (8 - bits % 8) == 0;
  }
};

Result<Value> is_in_cidr(const Call& call, Context& context) {
  TRY(const std::string_view text, call.text(0, context));
  TRY(const std::vector<std::string_view> networks, call.texts(1, context));
  const auto address = address_bytes(text);
  if (!address) return Value::boolean(false);
  for (const std::string_view each : networks) {
    TRY(const Network network, Network::parse(each));
    if (network.contains(*address)) return Value::boolean(true);
  }
  return Value::boolean(false);
}

Result<std::shared_ptr<const void>> check_cidr(const Call& call) {
  const auto* networks = call.elements_of(1);
  if (networks == nullptr) return nullptr;
  for (const ExpressionPointer& each : *networks) {
    const Value* literal = each->constant();
    if (literal != nullptr && literal->is(AnyKind::text)) {
      TRY(Network::parse(literal->any().as_text()));
    }
  }
  return nullptr;
}

// https://github.com/corelight/community-id-spec, version 1.
Result<Value> community_id(const Call& call, Context& context) {
  static constexpr std::pair<std::string_view, char> protocols[] = {
      {"ICMP", 1}, {"TCP", 6}, {"UDP", 17}, {"RSVP", 46}, {"ICMP6", 58}, {"SCTP", '\x84'}};
  struct End {
    size_t address_size = 0;  // Compared first, so that IPv4 sorts before IPv6.
    std::string address;
    std::string port;
    auto operator<=>(const End&) const = default;
  };
  const auto number_bytes = [](int64_t number) -> Result<std::string> {
    if (number < 0 || number > 65'535)
      return fail(fmt::format("{} is no number of 16 bits", number));
    return std::string{static_cast<char>(number >> 8), static_cast<char>(number & 0xff)};
  };
  const auto read_end = [&](size_t index) -> Result<End> {
    TRY(const std::string_view text, call.text(index, context));
    TRY(const int64_t port, call.integer(index + 1, context));
    const auto address = address_bytes(text);
    if (!address) return fail(fmt::format("invalid IP address: {}", text));
    TRY(std::string bytes, number_bytes(port));
    return End{.address_size = address->size(), .address = *address, .port = std::move(bytes)};
  };
  TRY(End first, read_end(0));
  TRY(End second, read_end(2));
  std::string_view name = "TCP";
  if (call.has(4)) {
    TRY(name, call.text(4, context));
  }
  const auto* protocol =
      std::ranges::find(protocols, name, &std::pair<std::string_view, char>::first);
  if (protocol == std::end(protocols)) return fail(fmt::format("unsupported protocol: {}", name));
  int64_t seed = 0;
  if (call.has(5)) {
    TRY(seed, call.integer(5, context));
  }
  TRY(std::string data, number_bytes(seed));
  if (second < first) std::swap(first, second);
  data += first.address + second.address + protocol->second + '\0' + first.port + second.port;
  TRY(const std::string digest, bytes_of_hex(sha1_hex(data), 20));
  return made_text("1:" + encode_base64(digest, Base64Alphabet::standard), context);
}

Result<Value> is_valid_luhn(const Call& call, Context& context) {
  TRY(const Value value, call.value(0, context));
  if (value.is_nil()) return fail("a number is expected, not nil");
  const std::string text = to_text(value);
  int sum = 0;
  int digits = 0;
  for (size_t i = text.size(); i-- > 0;) {
    if (text[i] == ' ') continue;
    if (text[i] < '0' || text[i] > '9') return fail("the text has something else than digits");
    int digit = text[i] - '0';
    if (digits++ % 2 == 1) digit = digit * 2 > 9 ? digit * 2 - 9 : digit * 2;
    sum += digit;
  }
  return Value::boolean(digits > 0 && sum % 10 == 0);
}

class MapMaker {
 public:
  explicit MapMaker(Context& context)
      : scratch_(context.scratch), map_(AnyValue::map(context.scratch)) {}
  void add(std::string_view key, std::string_view value) {
    map_.as_map().set(scratch_, key, AnyValue::text(scratch_.keep(value)));
  }
  void add_if_any(std::string_view key, std::string_view value) {
    if (!value.empty()) add(key, value);
  }
  void add_number(std::string_view key, int64_t value) {
    map_.as_map().set(scratch_, key, AnyValue::integer(value));
  }
  Value map() const { return map_; }

 private:
  Scratch& scratch_;
  AnyValue map_;
};

// Returns "html" for "/a.b/c.html". A dot in the name of a folder doesn't count.
std::string_view extension_of(std::string_view path) {
  const std::string_view file = path.substr(path.rfind('/') + 1);
  const size_t dot = file.rfind('.');
  return dot == std::string_view::npos ? std::string_view() : file.substr(dot + 1);
}

// The URL with everything escaped that needs it. A fragment that needs nothing stays as it came.
std::string normalized(net::Url url, std::string_view text) {
  if (url.fragment.empty()) return url.to_string();
  const std::string_view fragment = text.substr(text.find('#') + 1);
  if (!is_escaped_path(replace_text(fragment, "?", "", -1))) return url.to_string();
  url.fragment.clear();
  return fmt::format("{}#{}", url.to_string(), fragment);
}

Result<Value> url_parts(const Call& call, Context& context) {
  TRY(const std::string_view text, call.text(0, context));
  if (text.empty()) return fail("url cannot be empty");
  TRY(const net::Url url, net::parse_url(text));
  MapMaker made(context);
  made.add("url.original", normalized(url, text));
  made.add("url.domain", url.host_name());
  made.add("url.scheme", url.scheme);
  made.add("url.path", url.path);
  made.add_if_any("url.extension", extension_of(url.path));
  made.add_if_any("url.query", url.query);
  made.add_if_any("url.fragment", url.fragment);
  if (url.has_user) {
    std::string info = escape_url_part(url.user, UrlPart::user);
    if (url.password) info += ':' + escape_url_part(*url.password, UrlPart::user);
    made.add("url.user_info", info);
    made.add_if_any("url.username", url.user);
    if (url.password) made.add("url.password", *url.password);
  }
  if (const std::string port = url.port(); !port.empty()) {
    const auto number = parse_integer(port);
    if (!number) return fail("the port is too large");
    made.add_number("url.port", *number);
  }
  return made.map();
}

Result<Value> user_agent(const Call& call, Context& context) {
  TRY(const std::string_view text, call.text(0, context));
  const UserAgent agent = parse_user_agent(text);
  MapMaker made(context);
  made.add("user_agent.name", agent.name);
  made.add("user_agent.original", text);
  made.add("user_agent.version", agent.version);
  made.add("os.name", agent.system);
  made.add_if_any("os.version", agent.system_version);
  return made.map();
}

}  // namespace

std::span<const Function> network_functions() {
  static constexpr Function functions[] = {
      {"IsInCIDR", "target:text networks:texts", is_in_cidr, check_cidr},
      {"CommunityID",
       "source_ip:text source_port:int destination_ip:text destination_port:int protocol?:text "
       "seed?:int",
       community_id},
      {"IsValidLuhn", "target:any", is_valid_luhn},
      {"URL", "url:text", url_parts},
      {"UserAgent", "user_agent:text", user_agent}};
  return functions;
}

}  // namespace alloy::ottl
