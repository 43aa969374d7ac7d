// Builds a Response from incoming data: parses the head, decodes the body and enforces its limits.
#pragma once

#include <memory>
#include <optional>

#include "net/http/client/exchange.h"
#include "net/http/client/http_client.h"
#include "net/http/content_decoder.h"

namespace alloy::net {

class AnswerReceiver final : public Receiver {
 public:
  // `request` and `response` must outlive it.
  AnswerReceiver(const Request& request, bool follows_redirects, Response& response);

  bool receive_head_line(std::string_view line) override;
  bool receive_body(std::string_view piece) override;
  bool receive_body_in_place(size_t size, const Fill& fill) override;
  bool is_held() const override { return request_.throttle && request_.throttle->is_closed(); }
  // Takes a complete response head from an in-process handler.
  bool receive_head(int status, const Headers& headers);
  // Must be called after the last byte of the response.
  Result<> finish();

  bool has_head() const { return has_head_; }
  // Tells whether this response is a redirect.
  bool is_redirect() const { return is_redirect_; }
  // Tells whether Response::body has an error's text that is meant for Request::on_body.
  bool holds_error_text() const { return holds_error_text_; }
  // Tells whether the exchange was ended on purpose and not by an error.
  bool has_enough() const { return has_enough_; }
  // The reason why a receive_… function returned false.
  const std::optional<Error>& error() const { return error_; }

 private:
  bool finish_head();
  bool keep(Result<> result);

  const Request& request_;
  bool follows_redirects_;
  Response& response_;
  size_t head_size_ = 0;
  bool has_head_ = false;
  bool is_redirect_ = false;
  bool holds_error_text_ = false;
  bool has_enough_ = false;
  BodySink sink_;
  std::unique_ptr<ContentDecoder> decoder_;
  std::optional<Error> error_;
};

// Tells whether a status together with a Location is a redirect.
bool is_redirect_status(int status);

}  // namespace alloy::net
