// Routes the requests to the program's HTTP server, in the order in which the routes were added.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "net/http/http_message.h"

namespace alloy {

// Says whether pages of other sites may link to a route.
enum class Links : unsigned char { refused, welcome };

class HttpRouter {
 public:
  // Answers exactly this path; with methods, only those.
  void add(std::string path, net::Handler handler, std::vector<std::string> methods = {});
  // Answers every path that begins with `prefix`; the handler still sees the whole path.
  void add_prefix(std::string prefix, net::Handler handler);

  // What to do if the path of a request matches but not its method: continue with the next route
  // (and finally answer 404), or answer 405.
  enum class WrongMethod : unsigned char { falls_through, refused };
  void set_wrong_method(WrongMethod answer) { wrong_method_ = answer; }

  // Says whether other sites may link to the routes that are added from now on. They must only show
  // something, because following a link doesn't mean that the user wants any effect.
  void set_links(Links links) { links_ = links; }
  Links links_to(const net::ServerRequest& request) const;

  // Returns the paths and prefixes of all routes.
  std::vector<std::string_view> paths() const;
  // Returns the path or prefix of the route that answers a request, or "/" if there is none.
  std::string_view route_of(const net::ServerRequest& request) const;

  // Redirects a path with doubled slashes or dots to its clean form, else asks the first matching
  // route; without one the answer is 404.
  Task<net::ServerResponse> handle(net::ServerRequest request) const;

 private:
  struct Route {
    std::string path;
    bool is_prefix;
    std::vector<std::string> methods;  // Empty allows any method.
    net::Handler handler;
    Links links;

    bool matches(std::string_view path) const;
    bool allows(std::string_view method) const;
  };
  const Route* find(const net::ServerRequest& request) const;

  std::vector<Route> routes_;
  Links links_ = Links::refused;
  WrongMethod wrong_method_ = WrongMethod::falls_through;
};

// The path without doubled slashes, "." and ".."; a slash at the end stays.
std::string clean_path(std::string_view path);

// Wraps a finished response in a task, for handlers.
Task<net::ServerResponse> ready(net::ServerResponse response);
// The answer Go's http.NotFound gives.
net::ServerResponse page_not_found();
// A plain-text answer exactly as given.
net::ServerResponse plain_text(int status, std::string text);

// The value of a parameter in a query ("a=1&b=2"), unescaped; the first one counts.
std::optional<std::string> query_parameter(std::string_view query, std::string_view name);

}  // namespace alloy
