#include "base/strand.h"

#include <boost/asio/io_context.hpp>

namespace alloy {
namespace asio = boost::asio;

namespace {

// This Asio service does nothing. Its presence marks a context that has a single thread.
class SingleThread final : public asio::execution_context::service {
 public:
  using key_type = SingleThread;  // Asio looks services up by this type.

  explicit SingleThread(asio::execution_context& context) : service(context) {}

 private:
  void shutdown() override {}
};

}  // namespace

bool has_single_thread(const AnyExecutor& executor) {
  // A strand always gives false, since the SingleThread tag describes only its whole context.
  const auto* plain = executor.target<asio::io_context::executor_type>();
  return plain != nullptr && asio::has_service<SingleThread>(plain->context());
}

AnyExecutor strand_on(const AnyExecutor& executor) {
  if (has_single_thread(executor)) return executor;
  // A strand on the plain executor fits into an AnyExecutor without allocation. A strand on an
  // AnyExecutor goes on the heap, and Asio copies it several times per step of a coroutine.
  if (const auto* plain = executor.target<asio::io_context::executor_type>())
    return asio::make_strand(*plain);
  return asio::make_strand(executor);
}

void note_single_thread(asio::execution_context& context) {
  asio::make_service<SingleThread>(context);
}

}  // namespace alloy
