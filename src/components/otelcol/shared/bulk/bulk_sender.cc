#include "components/otelcol/shared/bulk/bulk_sender.h"

#include <atomic>

#include <fmt/format.h>

#include "base/text.h"
#include "components/otelcol/shared/bulk/bulk_answer.h"
#include "components/otelcol/shared/bulk/document_writer.h"
#include "components/otelcol/shared/exporting/http_poster.h"
#include "components/otelcol/shared/exporting/piecewise_sender.h"
#include "components/otelcol/shared/exporting/vendor_client.h"
#include "net/url.h"

namespace alloy::otelcol {
namespace {

// Hosted services refuse bulk requests above 10 MiB.
constexpr size_t bulk_bytes_max = 5'000'000;

template <class Item>
std::vector<BulkDocument> documents_of(std::string_view encoded, const DocumentMapping& mapping,
                                       WallTime now, OutputBudget& budget) {
  Scratch scratch;
  const otlp::Lazy<otlp::Telemetry<Item>> telemetry(encoded, scratch);
  OutputList<BulkDocument> documents(budget);
  for (const auto& resource : telemetry.read().resources) {
    for (const auto& scope : resource.read().scopes) {
      const ItemOrigin origin{resource.read().resource.read(), resource.read().schema_url,
                              scope.read().scope.read(), scope.read().schema_url, now};
      for (const auto& item : scope.read().items)
        if (!mapping.add(origin, item.read(), documents)) return {};
    }
  }
  return documents.take();
}

// Holds the documents of one attempt, and records their outcomes for the next attempt.
class BulkAttempt {
 public:
  BulkAttempt(std::vector<BulkDocument> documents, const ExportRequest& request, Logger logger)
      : documents_(std::move(documents)), request_(request), logger_(std::move(logger)) {
    std::vector<bool>& done = request_.left_out->done_parts;
    done.resize(documents_.size());
    for (size_t i = 0; i < documents_.size(); ++i) {
      if (done[i]) continue;
      if (documents_[i].problem.empty()) {
        open_.push_back(i);
      } else {
        refuse(i, documents_[i].problem);
      }
    }
  }

  // Returns the positions of the documents that this attempt has to send.
  std::span<const size_t> open() const { return open_; }
  const BulkDocument& operator[](size_t position) const { return documents_[position]; }

  void store(size_t position) {
    finish(position);
    if (!documents_[position].is_item) return;
    ++request_.left_out->taken_items;
    request_.left_out->has_taken_parts = true;
  }

  void refuse(size_t position, const std::string& problem) {
    finish(position);
    if (documents_[position].is_item) {
      request_.left_out->add(1, problem);
      request_.left_out->has_refused_parts = true;
    } else if (!std::exchange(has_logged_, true)) {
      logger_.error("events of spans were refused", {{"error", problem}});
    }
  }

 private:
  void finish(size_t position) {
    request_.left_out->done_parts[position] = true;
    ++*request_.parts_sent;
  }

  const std::vector<BulkDocument> documents_;
  const ExportRequest& request_;
  const Logger logger_;
  std::vector<size_t> open_;
  bool has_logged_ = false;
};

class BulkSender final : public PieceWriter {
 public:
  BulkSender(std::unique_ptr<HttpPoster> poster, BulkOptions options, const Options& component)
      : poster_(std::move(poster)),
        options_(std::move(options)),
        clock_(component.clock),
        logger_(component.logger) {
    add_url(options_.client.endpoint);
    for (const std::string& endpoint : options_.other_endpoints) add_url(endpoint);
  }

  Sending write(const ExportRequest& piece, OutputBudget& budget, StopToken stop) override {
    const auto make = piece.signal == otlp::Signal::logs ? documents_of<otlp::LogRecord>
                                                         : documents_of<otlp::Span>;
    const DocumentMapping& mapping = *first_writer(piece, *this).options_.mapping;
    return send(piece, make(piece.encoded, mapping, clock_.wall(), budget), stop);
  }

  otlp::ClientKeys client_keys() const override { return poster_->client_keys(); }

 private:
  Sending send(ExportRequest request, std::vector<BulkDocument> documents, StopToken stop) {
    BulkAttempt attempt(std::move(documents), request, logger_);
    std::optional<Refusal> postponed;
    size_t bytes_max = bulk_bytes_max;
    for (std::span<const size_t> rest = attempt.open(); !rest.empty();) {
      std::string body;
      size_t count = 0;
      while (count < rest.size() && (count == 0 || body.size() < bytes_max))
        append(attempt[rest[count++]], body);
      auto results = co_await post(body, count, request.client, stop);
      if (!results && results.error().is_too_large && count > 1) {
        bytes_max = std::min(bytes_max, body.size()) / 2;
        continue;
      }
      if (!results && !results.error().is_permanent) co_return results.error();
      if (results) postpone_if_locked_out(*results);
      for (size_t i = 0; i < count; ++i) {
        if (!results) {
          attempt.refuse(rest[i], results.error().message);
        } else if (auto refusal = note((*results)[i], rest[i], attempt)) {
          postponed = std::move(refusal);
        }
      }
      rest = rest.subspan(count);
    }
    co_return postponed;
  }

  // If the server has stored nothing lately, a denial concerns the login or the default index.
  // Otherwise it concerns documents with their own index, which must not hold up the others.
  void postpone_if_locked_out(std::vector<BulkResult>& results) {
    if (std::ranges::count(results, BulkResult::Fate::stored, &BulkResult::fate) > 0)
      accepting_until_ = clock_.steady() + 1min;
    if (clock_.steady() < accepting_until_.load()) return;
    for (BulkResult& each : results)
      if (each.status == 401 || each.status == 403 || each.status == 404)
        each.fate = BulkResult::Fate::try_again;
  }

  void add_url(std::string_view endpoint) {
    while (endpoint.ends_with('/')) endpoint.remove_suffix(1);
    urls_.push_back(fmt::format("{}/_bulk?{}", endpoint, bulk_answer_query));
  }

  void append(const BulkDocument& document, std::string& body) const {
    DocumentWriter action(DocumentWriter::Bytes::hex);
    action.begin_object(options_.action);
    action.text("_index", document.index);
    action.optional_text("_id", document.id);
    action.optional_text("pipeline",
                         document.pipeline.empty() ? options_.pipeline : document.pipeline);
    body.append(std::move(action).finish()).append("\n").append(document.json).append("\n");
  }

  // Returns a refusal if the document has to be sent again.
  static std::optional<Refusal> note(const BulkResult& result, size_t position,
                                     BulkAttempt& attempt) {
    const BulkDocument& document = attempt[position];
    const bool was_stored_before = result.status == 409 && !document.id.empty();
    if (result.fate == BulkResult::Fate::stored || was_stored_before) {
      attempt.store(position);
      return std::nullopt;
    }
    std::string problem =
        fmt::format("index {}: {}", quote_abridged(document.index), result.problem);
    if (result.fate == BulkResult::Fate::refused) {
      attempt.refuse(position, problem);
      return std::nullopt;
    }
    return Refusal{
        .code = result.status == 429 ? StatusCode::resource_exhausted : StatusCode::unavailable,
        .message = std::move(problem)};
  }

  // A server that can't be reached doesn't delay the request while another one can.
  Task<std::expected<std::vector<BulkResult>, Refusal>> post(std::string_view body, size_t count,
                                                             const otlp::ClientContext* client,
                                                             StopToken stop) {
    Result<net::Response> response = fail("");
    // The error about a document may quote it, also in its cause.
    const size_t receipt_bytes = count * (2 << 10) + 2 * body.size();
    const size_t first = turn_++;
    for (size_t i = 0; i < urls_.size() && !response; ++i) {
      response = co_await poster_->send({.url = urls_[(first + i) % urls_.size()],
                                         .body = body,
                                         .content_type = "application/x-ndjson",
                                         .client = client,
                                         .further_receipt_bytes = receipt_bytes},
                                        stop);
    }
    static constexpr int permanent[] = {400, 413};
    if (auto refusal = judge_vendor_answer(response, permanent, clock_.wall()))
      co_return std::unexpected(*std::move(refusal));
    auto results = read_bulk_answer(response->body, count);
    if (results) co_return *std::move(results);
    co_return std::unexpected(Refusal{.message = "the response is not one of the Bulk API: " +
                                                 results.error().message()});
  }

  const std::unique_ptr<HttpPoster> poster_;
  const BulkOptions options_;
  Clock& clock_;
  const Logger logger_;
  std::vector<std::string> urls_;
  std::atomic<size_t> turn_ = 0;
  std::atomic<SteadyTime> accepting_until_ = SteadyTime::min();
};

}  // namespace

const otlp::AnyValue* ItemOrigin::find(const otlp::Attributes& of_item,
                                       std::string_view key) const {
  for (const otlp::Attributes* attributes : {&of_item, &scope.attributes, &resource.attributes})
    if (const otlp::AnyValue* value = attributes->find(key)) return value;
  return nullptr;
}

Result<> check_bulk_endpoint(const std::string& endpoint) {
  const auto url = net::parse_url(endpoint);
  if (url && (url->scheme == "http" || url->scheme == "https") && !endpoint.contains('?'))
    return {};
  return fail("an endpoint must be an http or https URL without a query", ErrorKind::invalid);
}

Result<BoundedSender> make_bulk_sender(BulkOptions options, const Options& component) {
  TRY(auto poster, HttpPoster::create(options.client, component));
  return BoundedSender::writing(
      std::make_shared<BulkSender>(std::move(poster), std::move(options), component));
}

}  // namespace alloy::otelcol
