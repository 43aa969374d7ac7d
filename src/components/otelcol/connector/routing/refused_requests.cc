#include "components/otelcol/connector/routing/refused_requests.h"

#include <utility>

namespace alloy::otelcol::connector_routing {

Result<> RefusedRequests::pass(const otlp::Batch& batch, std::string_view sender,
                               const std::function<Result<>(const DeliveryPointer&)>& hand_out) {
  const std::hash<std::string_view> hash;
  const size_t key = hash(batch.encoded) + 3 * hash(sender) + static_cast<size_t>(batch.signal);
  const std::shared_ptr<Request> request = begin_attempt(key);
  // The source may have asked to exceed the queues' size, or needs to know how they admit data.
  if (batch.delivery) request->delivery->learn_admission(*batch.delivery);
  auto taken = hand_out(request->delivery);
  if (batch.delivery) batch.delivery->learn_admission(*request->delivery);
  if (!taken && taken.error().kind() != ErrorKind::invalid) {
    requests_.keep(key, request, 0);
  } else if (batch.delivery) {
    if (request->delivery->is_awaited()) batch.delivery->expect_answer();
    *request->of_client = batch.delivery;
  }
  return taken;
}

std::shared_ptr<RefusedRequests::Request> RefusedRequests::begin_attempt(size_t key) {
  auto request = std::static_pointer_cast<Request>(requests_.take(key));
  if (!request) request = std::make_shared<Request>();
  if (request->delivery) return request;
  request->of_client = std::make_shared<DeliveryPointer>();
  request->delivery =
      Delivery::create([all = weak_from_this(), key,
                        of_client = request->of_client](const Delivery::Settlement& settlement) {
        const DeliveryPointer client = std::move(*of_client);
        if (!client || settlement.outcome == Delivery::Outcome::delivered) return;
        client->fail(settlement.refusal);
        const auto self = all.lock();
        if (!self || settlement.refusal.is_permanent) return;
        self->requests_.keep(
            key, std::make_shared<Request>(Request{.failed_branches = settlement.failed_branches}),
            0);
      });
  request->delivery->follow_branches(std::move(request->failed_branches));
  return request;
}

}  // namespace alloy::otelcol::connector_routing
