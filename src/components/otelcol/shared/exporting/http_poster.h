// Posts bodies as a `client` block says: compressed, with its headers, credentials and cookies.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "base/mutex.h"
#include "component/component.h"
#include "components/otelcol/shared/arguments/client_arguments.h"
#include "net/http/client/http_client.h"
#include "net/pieces.h"
#include "signals/otlp/client_keys.h"

namespace alloy::otelcol {

// The cookies of one server (RFC 6265), as far as load balancers use them.
class CookieJar {
 public:
  void take(const net::Headers& headers) {
    const MutexLock lock(mutex_);
    for (const net::Header& header : headers) {
      if (!net::equals_ignoring_case(header.name, "Set-Cookie")) continue;
      const std::string_view pair =
          std::string_view(header.value).substr(0, header.value.find(';'));
      const size_t equals = pair.find('=');
      if (equals == std::string_view::npos) continue;
      const std::string name(pair.substr(0, equals));
      cookies_.erase(name);
      if (pair.size() == equals + 1 || pair.size() > cookies_bytes_max ||
          header.value.contains("Max-Age=0"))
        continue;
      size_t bytes = pair.size();
      for (const auto& [other, value] : cookies_)
        bytes += other.size() + value.size() + 3;  // "=; "
      if (bytes > cookies_bytes_max) cookies_.clear();
      cookies_[name] = pair.substr(equals + 1);
    }
  }
  void add_to(net::Headers& headers) const {
    const MutexLock lock(mutex_);
    std::string text;
    for (const auto& [name, value] : cookies_) {
      if (!text.empty()) text += "; ";
      text += name + "=" + value;
    }
    if (!text.empty()) headers.add("Cookie", text);
  }

 private:
  // Servers refuse requests with a long header, and may set a new name in each answer.
  static constexpr size_t cookies_bytes_max = 4 << 10;

  mutable Mutex mutex_;
  std::map<std::string, std::string> cookies_ GUARDED_BY(mutex_);
};

class HttpPoster {
 public:
  static Result<std::unique_ptr<HttpPoster>> create(const HttpClientArguments& arguments,
                                                    const Options& component);

  struct Post {
    std::string url;
    net::Pieces body;
    std::string content_type;
    const otlp::ClientContext* client = nullptr;  // The data's sender; null if unknown.
    size_t further_receipt_bytes = 0;             // Extra room for a response that lists each item.
  };
  Task<Result<net::Response>> send(Post post, StopToken stop);
  otlp::ClientKeys client_keys() const { return otlp::client_keys_of(arguments_.auth); }

 private:
  HttpPoster(std::unique_ptr<net::HttpClient> client, const HttpClientArguments& arguments,
             std::string content_encoding)
      : client_(std::move(client)),
        arguments_(arguments),
        content_encoding_(std::move(content_encoding)) {}

  const std::unique_ptr<net::HttpClient> client_;
  const HttpClientArguments arguments_;
  const std::string content_encoding_;
  CookieJar cookies_;
};

}  // namespace alloy::otelcol
