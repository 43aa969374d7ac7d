// Says how an exchange failed in the words of Go's HTTP client, which users of Grafana Alloy know
// from logs, health messages and scrape errors.
#pragma once

#include "base/error.h"
#include "net/http/client/exchange.h"
#include "net/url.h"

namespace alloy::net {

// Returns the part of the message after `Get "http://…": `. `url` is the requested one.
Error exchange_error(const Exchange& exchange, const Url& url);

}  // namespace alloy::net
