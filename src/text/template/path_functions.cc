// Functions over paths, URLs and the environment.
#include <cstdlib>

#include "base/ascii.h"
#include "text/go_strings.h"
#include "text/hex.h"
#include "text/template/functions.h"

namespace alloy::go_template {
namespace {

bool base(Arguments in, Value& out, Failure&) {
  std::string_view path = in[0].as_text();
  if (path.empty()) return give(".", out);
  while (path.ends_with('/')) path.remove_suffix(1);
  path.remove_prefix(path.rfind('/') + 1);
  return give(path.empty() ? "/" : std::string(path), out);
}
bool dir(Arguments in, Value& out, Failure&) {
  const std::string_view path = in[0].as_text();
  return give(shortest_path(path.substr(0, path.rfind('/') + 1)), out);
}
bool clean(Arguments in, Value& out, Failure&) { return give(shortest_path(in[0].as_text()), out); }
bool ext(Arguments in, Value& out, Failure&) {
  const std::string& path = in[0].as_text();
  const size_t dot = path.find_last_of("./");
  return give(dot == std::string::npos || path[dot] == '/' ? "" : path.substr(dot), out);
}
bool is_absolute(Arguments in, Value& out, Failure&) {
  out = Value::boolean(in[0].as_text().starts_with('/'));
  return true;
}

bool environment(Arguments in, Value& out, Failure&) {
  const char* value = std::getenv(in[0].as_text().c_str());
  return give(value == nullptr ? "" : value, out);
}

bool expand_environment(Arguments in, Value& out, Failure&) {
  std::string text;
  std::string_view rest = in[0].as_text();
  const auto is_name = [](char c) { return ascii::is_letter_or_digit(c) || c == '_'; };
  while (!rest.empty()) {
    if (rest[0] != '$' || rest.size() == 1) {
      text += rest[0];
      rest.remove_prefix(1);
      continue;
    }
    rest.remove_prefix(1);
    size_t size = 0;
    std::string name;
    if (rest[0] == '{') {
      size = rest.find('}');
      if (size == std::string_view::npos) break;
      name = rest.substr(1, size - 1);
      ++size;
    } else {
      while (size < rest.size() && is_name(rest[size])) ++size;
      name = rest.substr(0, size);
    }
    rest.remove_prefix(size);
    if (const char* value = std::getenv(name.c_str())) text += value;
  }
  return give(std::move(text), out);
}

std::string unescaped(std::string_view text) {
  std::string out;
  for (size_t i = 0; i < text.size(); ++i) {
    const bool may_be_escape = text[i] == '%' && i + 2 < text.size();
    const auto byte = may_be_escape ? from_hex(text.substr(i + 1, 2)) : std::nullopt;
    out += byte ? byte->front() : text[i];
    if (byte) i += 2;
  }
  return out;
}

// Returns the length of the scheme at the start of a URL; 0 if there is none.
size_t scheme_size(std::string_view url) {
  if (url.empty() || !ascii::is_letter(url[0])) return 0;
  size_t size = 1;
  while (size < url.size() &&
         (ascii::is_letter_or_digit(url[size]) || std::string_view("+-.").contains(url[size]))) {
    ++size;
  }
  return size < url.size() && url[size] == ':' ? size : 0;
}

bool url_parse(Arguments in, Value& out, Failure& failure) {
  Map parts;
  std::string_view rest = in[0].as_text();
  const auto put = [&](const char* name, std::string value) {
    parts[name] = Value::text(std::move(value));
  };
  for (const char* name :
       {"scheme", "host", "hostname", "path", "query", "opaque", "fragment", "userinfo"}) {
    put(name, "");
  }
  if (const size_t place = rest.find('#'); place != std::string_view::npos) {
    put("fragment", unescaped(rest.substr(place + 1)));
    rest = rest.substr(0, place);
  }
  if (rest.starts_with(':')) return failure("unable to parse url: missing protocol scheme");
  const size_t colon = scheme_size(rest);
  const bool has_scheme = colon > 0;
  if (has_scheme) {
    put("scheme", to_lower(rest.substr(0, colon)));
    rest.remove_prefix(colon + 1);
  }
  if (const size_t place = rest.find('?'); place != std::string_view::npos) {
    put("query", std::string(rest.substr(place + 1)));
    rest = rest.substr(0, place);
  }
  if (!has_scheme && rest.substr(0, rest.find('/')).contains(':')) {
    return failure("unable to parse url: first path segment in URL cannot contain colon");
  }
  if (has_scheme && !rest.starts_with('/')) {
    put("opaque", std::string(rest));
    rest = {};
  }
  if (rest.starts_with("//")) {
    rest.remove_prefix(2);
    const size_t end = std::min(rest.find('/'), rest.size());
    std::string_view host = rest.substr(0, end);
    rest.remove_prefix(end);
    if (const size_t at = host.rfind('@'); at != std::string_view::npos) {
      put("userinfo", std::string(host.substr(0, at)));
      host.remove_prefix(at + 1);
    }
    put("host", std::string(host));
    if (host.starts_with('['))
      host = host.substr(1, host.find(']') - 1);
    else
      host = host.substr(0, host.rfind(':'));
    put("hostname", std::string(host));
  }
  put("path", unescaped(rest));
  out = Value::map(std::move(parts));
  return true;
}

bool url_join(Arguments in, Value& out, Failure& failure) {
  const Value map = in[0].whole();
  std::string wrong;
  const auto part = [&](const char* name) -> std::string {
    const auto found = map.as_map().find(name);
    if (found == map.as_map().end()) return {};
    if (found->second.is_text()) return found->second.as_text();
    wrong = "unable to parse " + std::string(name) + " key, must be of type string, but " +
            found->second.kind_name() + " found";
    return {};
  };
  std::string url;
  if (const std::string scheme = part("scheme"); !scheme.empty()) url += scheme + ":";
  const std::string host = part("host");
  const std::string user = part("userinfo");
  const std::string path = part("path");
  if (const std::string opaque = part("opaque"); !opaque.empty()) {
    url += opaque;
  } else {
    if (!host.empty() || !user.empty()) url += "//" + (user.empty() ? "" : user + "@") + host;
    if (!path.empty() && path[0] != '/' && !host.empty()) url += '/';
    url += replace_text(path, " ", "%20", -1);
  }
  if (const std::string query = part("query"); !query.empty()) url += "?" + query;
  if (const std::string fragment = part("fragment"); !fragment.empty()) url += "#" + fragment;
  if (!wrong.empty()) return failure(wrong);
  return give(std::move(url), out);
}

}  // namespace

const Function path_functions[] = {
    {"base", "s", base},
    {"clean", "s", clean},
    {"dir", "s", dir},
    {"ext", "s", ext},
    {"isAbs", "s", is_absolute},
    {"osBase", "s", base},
    {"osClean", "s", clean},
    {"osDir", "s", dir},
    {"osExt", "s", ext},
    {"osIsAbs", "s", is_absolute},
    {"urlJoin", "m", url_join},
    {"urlParse", "s", url_parse},
    {},
};

const Function environment_functions[] = {
    {"env", "s", environment},
    {"expandenv", "s", expand_environment},
    {},
};

}  // namespace alloy::go_template
