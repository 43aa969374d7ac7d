#include "net/http/client/transport/curl_multi.h"

#include <algorithm>
#include <fcntl.h>
#include <sys/socket.h>
#include <unistd.h>
#include <unordered_map>
#include <unordered_set>
#include <vector>

#include <boost/asio/posix/stream_descriptor.hpp>
#include <boost/asio/redirect_error.hpp>
#include <boost/asio/steady_timer.hpp>
#include <curl/curl.h>
#include <fmt/format.h>

#include "net/http/client/transport/curl_easy.h"
#include "net/http/client/transport/curl_library.h"

namespace alloy::net {
namespace asio = boost::asio;

namespace {

struct MultiFunctions {
  decltype(&curl_easy_init) easy_init = curl_symbol("curl_easy_init");
  decltype(&curl_easy_cleanup) easy_cleanup = curl_symbol("curl_easy_cleanup");
  decltype(&curl_easy_getinfo) getinfo = curl_symbol("curl_easy_getinfo");
  decltype(&curl_easy_setopt) setopt = curl_symbol("curl_easy_setopt");
  decltype(&curl_easy_pause) pause = curl_symbol("curl_easy_pause");
  decltype(&curl_multi_init) init = curl_symbol("curl_multi_init");
  decltype(&curl_multi_cleanup) cleanup = curl_symbol("curl_multi_cleanup");
  decltype(&curl_multi_setopt) multi_setopt = curl_symbol("curl_multi_setopt");
  decltype(&curl_multi_add_handle) add_handle = curl_symbol("curl_multi_add_handle");
  decltype(&curl_multi_remove_handle) remove_handle = curl_symbol("curl_multi_remove_handle");
  decltype(&curl_multi_info_read) info_read = curl_symbol("curl_multi_info_read");
  decltype(&curl_multi_socket_action) socket_action = curl_symbol("curl_multi_socket_action");
  decltype(&curl_multi_strerror) strerror = curl_symbol("curl_multi_strerror");
};

const MultiFunctions& multi_curl() {
  static const MultiFunctions bound;
  return bound;
}

// The number of easy handles that are kept for the next request; each takes about 150 KB.
constexpr size_t idle_handles_max = 4;
// A socket that has something to read again within this time of the last read is left alone for as
// long: a large answer is then read in a few large pieces instead of a wake-up for each packet.
constexpr std::chrono::milliseconds rest_time{1};
// The delay before another attempt to copy a socket when there were no file descriptors left.
constexpr std::chrono::milliseconds copy_pause{100};
// libcurl ends each request at its timeout. One that goes on for this much longer never ends.
constexpr std::chrono::seconds overtime_max{10};
// Idle connections kept alive, like Go's Prometheus clients.
constexpr long connections_max = 20'000;

// Returns a URL up to its path.
std::string server_of(const std::string& url) {
  return url.substr(0, url.find('/', std::string_view("https://").size()));
}

// A socket that libcurl wants to watch. The descriptor is a copy: libcurl 7.88 closes a socket that
// failed to connect before it reports this, and the number may then already belong to another
// socket, which would be removed by mistake.
struct Watch {
  explicit Watch(const AnyExecutor& strand) : descriptor(strand) {}
  asio::posix::stream_descriptor descriptor;
  int wanted = CURL_POLL_NONE;
  bool is_reading = false;  // Also true during the pause between reads.
  bool is_writing = false;
  bool is_closed = false;
  bool is_waiting_for_copy = false;
  asio::steady_timer::time_point last_read{};
};

// An exchange in progress. `done` is only a way to wake the coroutine that waits.
struct CurlTransfer {
  explicit CurlTransfer(const AnyExecutor& strand, std::shared_ptr<Exchange> e)
      : exchange(std::move(e)), done(strand, asio::steady_timer::time_point::max()) {}
  std::shared_ptr<Exchange> exchange;
  CurlLists lists;
  char error_buffer[CURL_ERROR_SIZE] = "";
  CURL* easy = nullptr;
  asio::steady_timer done;
  bool is_done = false;
  bool is_stopped = false;

  void end(CURLcode code) {
    exchange->curl_code = code;
    is_done = true;
    done.cancel();
  }
};

class Multi final : public CurlMulti, public std::enable_shared_from_this<Multi> {
 public:
  Multi(AnyExecutor strand, CopySocket copy)
      : strand_(std::move(strand)),
        copy_(std::move(copy)),
        timer_(strand_, asio::steady_timer::time_point::max()),
        rest_timer_(strand_),
        copy_timer_(strand_) {}
  ~Multi() override;

  Task<Result<>> perform(std::shared_ptr<Exchange> exchange, StopToken stop) override;

 private:
  static int on_timer(CURLM*, long milliseconds, void* user);
  static int on_socket(CURL*, curl_socket_t socket, int wanted, void* user, void*);
  static int on_close_socket(void* user, curl_socket_t socket);
  void start_timer();

  Result<> open();
  void start_over(std::string_view reason);
  Task<> wait_for_end(std::shared_ptr<CurlTransfer> transfer, StopToken stop);
  CURL* take_easy();
  void give_back(CURL* easy);
  int with_free_number(int socket) const;
  void spoil_idle_connections(const std::string& server);
  void resume_when_open(const std::shared_ptr<CurlTransfer>& transfer);
  void watch(curl_socket_t socket, int wanted);
  void forget(curl_socket_t socket);
  void arm(curl_socket_t socket, const std::shared_ptr<Watch>& watch);
  bool has_copy(curl_socket_t socket, const std::shared_ptr<Watch>& watch);
  void copy_later(curl_socket_t socket, const std::shared_ptr<Watch>& watch);
  void arm_after_read(curl_socket_t socket, const std::shared_ptr<Watch>& watch);
  void wake_resting();
  void act(curl_socket_t socket, int events);
  void finish_completed();

  AnyExecutor strand_;
  CopySocket copy_;
  CURLM* multi_ = nullptr;
  // When libcurl wants to look at its timeouts; the timer may expire earlier.
  asio::steady_timer::time_point act_at_ = asio::steady_timer::time_point::max();
  asio::steady_timer timer_;
  asio::steady_timer rest_timer_;
  asio::steady_timer copy_timer_;
  std::vector<std::pair<curl_socket_t, std::shared_ptr<Watch>>> resting_;
  std::vector<std::pair<curl_socket_t, std::shared_ptr<Watch>>> uncopied_;
  std::unordered_map<curl_socket_t, std::shared_ptr<Watch>> watches_;
  std::unordered_map<curl_socket_t, std::string> servers_;  // The server of each open socket.
  std::vector<CURL*> idle_;
  // libcurl's connections use this context, and may outlive their exchanges.
  std::shared_ptr<const TlsClientContext> tls_;
  // Transfers that libcurl is working on.
  std::unordered_set<std::shared_ptr<CurlTransfer>> transfers_;
};

Multi::~Multi() {
  for (CURL* easy : idle_) multi_curl().easy_cleanup(easy);
  if (multi_) multi_curl().cleanup(multi_);
}

Result<> Multi::open() {
  if (multi_) return {};
  TRY(load_curl());
  multi_ = multi_curl().init();
  if (!multi_) return fail("out of memory");
  multi_curl().multi_setopt(multi_, CURLMOPT_SOCKETFUNCTION, &on_socket);
  multi_curl().multi_setopt(multi_, CURLMOPT_SOCKETDATA, this);
  multi_curl().multi_setopt(multi_, CURLMOPT_TIMERFUNCTION, &on_timer);
  multi_curl().multi_setopt(multi_, CURLMOPT_TIMERDATA, this);
  multi_curl().multi_setopt(multi_, CURLMOPT_MAXCONNECTS, connections_max);
  return {};
}

CURL* Multi::take_easy() {
  if (idle_.empty()) return multi_curl().easy_init();
  CURL* easy = idle_.back();
  idle_.pop_back();
  return easy;
}

void Multi::give_back(CURL* easy) {
  if (idle_.size() < idle_handles_max) {
    idle_.push_back(easy);
  } else {
    multi_curl().easy_cleanup(easy);
  }
}

// Renumbers a new socket that would be mistaken for one that libcurl has closed silently.
int Multi::with_free_number(int socket) const {
  while (socket >= 0 && watches_.contains(socket)) {
    const int other = ::fcntl(socket, F_DUPFD_CLOEXEC, socket + 1);
    ::close(socket);
    socket = other;
  }
  return socket;
}

int Multi::on_close_socket(void* user, curl_socket_t socket) {
  static_cast<Multi*>(user)->servers_.erase(socket);
  return ::close(socket);
}

// After a timeout, a server's idle connections may be dead too, and each would cost another
// timeout. So they are shut down, which libcurl notices before reusing one. A socket that libcurl
// doesn't watch is idle, unless a request is throttled.
void Multi::spoil_idle_connections(const std::string& server) {
  const auto is_throttled = [](const auto& each) { return each->exchange->throttle != nullptr; };
  if (std::ranges::any_of(transfers_, is_throttled)) return;
  for (const auto& [socket, its_server] : servers_) {
    if (its_server == server && !watches_.contains(socket)) ::shutdown(socket, SHUT_RDWR);
  }
}

// Resumes a transfer that libcurl has paused, once its throttle opens.
void Multi::resume_when_open(const std::shared_ptr<CurlTransfer>& transfer) {
  transfer->exchange->throttle->set_resume(
      [weak = weak_from_this(), waiting = std::weak_ptr(transfer), strand = strand_] {
        asio::post(strand, [weak, waiting] {
          const auto self = weak.lock();
          const auto transfer = waiting.lock();
          if (!self || !transfer || transfer->is_done || transfer->is_stopped) return;
          multi_curl().pause(transfer->easy, CURLPAUSE_CONT);
          self->act(CURL_SOCKET_TIMEOUT, 0);
        });
      });
}

Task<Result<>> Multi::perform(std::shared_ptr<Exchange> exchange, StopToken stop) {
  CO_TRY(open());
  const auto transfer = std::make_shared<CurlTransfer>(strand_, exchange);
  if (exchange->tls) tls_ = exchange->tls;
  exchange->on_socket = [this, url = &exchange->url](int socket) {
    socket = with_free_number(socket);
    if (socket >= 0) servers_[socket] = server_of(*url);
    return socket;
  };
  CURL* easy = take_easy();
  if (!easy) co_return fail("out of memory");
  prepare_easy(easy, *exchange, transfer->lists, transfer->error_buffer);
  multi_curl().setopt(easy, CURLOPT_PRIVATE, transfer.get());
  multi_curl().setopt(easy, CURLOPT_CLOSESOCKETFUNCTION, &on_close_socket);
  multi_curl().setopt(easy, CURLOPT_CLOSESOCKETDATA, this);
  transfer->easy = easy;
  if (const CURLMcode code = multi_curl().add_handle(multi_, easy); code != CURLM_OK) {
    multi_curl().easy_cleanup(easy);
    start_over(multi_curl().strerror(code));
    co_return fail(fmt::format("libcurl refused the request: {}", multi_curl().strerror(code)));
  }
  transfers_.insert(transfer);
  if (exchange->throttle) resume_when_open(transfer);
  co_await wait_for_end(transfer, std::move(stop));
  if (exchange->throttle) exchange->throttle->set_resume(nullptr);
  if (!transfer->is_done) {
    exchange->stopped = true;
    multi_curl().remove_handle(multi_, easy);
  }
  transfers_.erase(transfer);
  if (exchange->timed_out) spoil_idle_connections(server_of(exchange->url));
  // The handle still points to the exchange's texts; the next user resets it.
  give_back(easy);
  co_return Result<>{};
}

Task<> Multi::wait_for_end(std::shared_ptr<CurlTransfer> transfer, StopToken stop) {
  std::stop_callback on_stop(stop, [transfer, strand = strand_] {
    asio::post(strand, [transfer] {
      transfer->is_stopped = true;
      transfer->done.cancel();
    });
  });
  if (transfer->exchange->timeout > Duration::zero()) {
    transfer->done.expires_after(
        std::chrono::ceil<std::chrono::milliseconds>(transfer->exchange->timeout) + overtime_max);
  }
  while (!transfer->is_done && !transfer->is_stopped) {
    boost::system::error_code error;
    co_await transfer->done.async_wait(asio::redirect_error(asio::use_awaitable, error));
    if (!error && !transfer->is_done && !transfer->is_stopped) {
      start_over("a request did not end at its timeout");
    }
  }
}

// libcurl can't be trusted with this handle any more: after some errors it never ends another
// request. Each one under way fails, so that its sender tries again, with a new handle.
void Multi::start_over(std::string_view reason) {
  for (const auto& transfer : std::exchange(transfers_, {})) {
    if (transfer->is_done) continue;
    multi_curl().remove_handle(multi_, transfer->easy);
    transfer->exchange->detail = fmt::format("the HTTP client had to start over: {}", reason);
    transfer->end(CURLE_FAILED_INIT);
  }
  multi_curl().cleanup(std::exchange(multi_, nullptr));
  act_at_ = asio::steady_timer::time_point::max();
  while (!watches_.empty()) forget(watches_.begin()->first);
}

int Multi::on_timer(CURLM*, long milliseconds, void* user) {
  auto& self = *static_cast<Multi*>(user);
  using Timer = asio::steady_timer;
  if (milliseconds > 0) {
    self.act_at_ = Timer::clock_type::now() + std::chrono::milliseconds(milliseconds);
    if (self.act_at_ < self.timer_.expiry()) self.start_timer();
    return 0;
  }
  self.act_at_ = Timer::time_point::max();
  if (milliseconds < 0) return 0;
  // Each request starts with a timeout of 0. Act at once, but outside of libcurl's callback.
  asio::post(self.strand_, [weak = self.weak_from_this()] {
    if (const auto alive = weak.lock()) alive->act(CURL_SOCKET_TIMEOUT, 0);
  });
  return 0;
}

// libcurl changes its timeout several times per request, mostly to a later time. The timer isn't
// reset for that, but checks the timeout again when it expires.
void Multi::start_timer() {
  timer_.expires_at(act_at_);
  timer_.async_wait([weak = weak_from_this()](boost::system::error_code error) {
    const auto alive = weak.lock();
    if (error || !alive) return;
    const auto at = std::exchange(alive->act_at_, asio::steady_timer::time_point::max());
    alive->timer_.expires_at(asio::steady_timer::time_point::max());
    if (at == asio::steady_timer::time_point::max()) return;
    if (at <= asio::steady_timer::clock_type::now()) return alive->act(CURL_SOCKET_TIMEOUT, 0);
    alive->act_at_ = at;
    alive->start_timer();
  });
}

int Multi::on_socket(CURL*, curl_socket_t socket, int wanted, void* user, void*) {
  auto& self = *static_cast<Multi*>(user);
  if (wanted == CURL_POLL_REMOVE) {
    self.forget(socket);
    return 0;
  }
  try {
    self.watch(socket, wanted);
    return 0;
  } catch (const std::bad_alloc&) {
    return -1;  // This makes the multi handle unusable: see start_over().
  }
}

void Multi::forget(curl_socket_t socket) {
  const auto found = watches_.find(socket);
  if (found == watches_.end()) return;
  const auto watch = found->second;
  watch->is_closed = true;
  boost::system::error_code ignored;
  watch->descriptor.close(ignored);
  watches_.erase(found);
}

void Multi::watch(curl_socket_t socket, int wanted) {
  auto& slot = watches_[socket];
  if (!slot) slot = std::make_shared<Watch>(strand_);
  slot->wanted = wanted;
  arm(socket, slot);
}

bool Multi::has_copy(curl_socket_t socket, const std::shared_ptr<Watch>& watch) {
  if (watch->descriptor.is_open()) return true;
  const int copy = copy_(socket);
  boost::system::error_code error;
  if (copy >= 0) watch->descriptor.assign(copy, error);
  if (copy >= 0 && !error) return true;
  if (copy >= 0) ::close(copy);
  if (!watch->is_waiting_for_copy) copy_later(socket, watch);
  return false;
}

// No file descriptor is free, so copying the socket is retried later. The request's timeout keeps
// running.
void Multi::copy_later(curl_socket_t socket, const std::shared_ptr<Watch>& watch) {
  watch->is_waiting_for_copy = true;
  uncopied_.emplace_back(socket, watch);
  if (uncopied_.size() > 1) return;
  copy_timer_.expires_after(copy_pause);
  copy_timer_.async_wait([weak = weak_from_this()](boost::system::error_code error) {
    const auto self = weak.lock();
    if (error || !self) return;
    for (auto& [number, waiting] : std::exchange(self->uncopied_, {})) {
      waiting->is_waiting_for_copy = false;
      if (!waiting->is_closed) self->arm(number, waiting);
    }
  });
}

void Multi::arm(curl_socket_t socket, const std::shared_ptr<Watch>& watch) {
  using Descriptor = asio::posix::stream_descriptor;
  if (!has_copy(socket, watch)) return;
  if ((watch->wanted & CURL_POLL_IN) && !watch->is_reading) {
    watch->is_reading = true;
    watch->descriptor.async_wait(Descriptor::wait_read, [weak = weak_from_this(), watch,
                                                         socket](boost::system::error_code error) {
      watch->is_reading = false;
      const auto self = weak.lock();
      if (error || !self || watch->is_closed) return;
      if (watch->wanted & CURL_POLL_IN) self->act(socket, CURL_CSELECT_IN);
      if (!watch->is_closed) self->arm_after_read(socket, watch);
    });
  }
  if ((watch->wanted & CURL_POLL_OUT) && !watch->is_writing) {
    watch->is_writing = true;
    watch->descriptor.async_wait(Descriptor::wait_write, [weak = weak_from_this(), watch,
                                                          socket](boost::system::error_code error) {
      watch->is_writing = false;
      const auto self = weak.lock();
      if (error || !self || watch->is_closed) return;
      if (watch->wanted & CURL_POLL_OUT) self->act(socket, CURL_CSELECT_OUT);
      if (!watch->is_closed) self->arm(socket, watch);
    });
  }
}

void Multi::arm_after_read(curl_socket_t socket, const std::shared_ptr<Watch>& watch) {
  const auto now = asio::steady_timer::clock_type::now();
  const bool is_trickling = now - std::exchange(watch->last_read, now) < rest_time;
  if (!is_trickling || watch->is_reading || !(watch->wanted & CURL_POLL_IN)) {
    arm(socket, watch);
    return;
  }
  watch->is_reading = true;
  resting_.emplace_back(socket, watch);
  if (resting_.size() > 1) return;
  rest_timer_.expires_after(rest_time);
  rest_timer_.async_wait([weak = weak_from_this()](boost::system::error_code error) {
    const auto self = weak.lock();
    if (!error && self) self->wake_resting();
  });
}

void Multi::wake_resting() {
  for (auto& [socket, watch] : std::exchange(resting_, {})) {
    watch->is_reading = false;
    if (!watch->is_closed) arm(socket, watch);
  }
}

void Multi::act(curl_socket_t socket, int events) {
  if (!multi_) return;
  int running = 0;
  const CURLMcode code = multi_curl().socket_action(multi_, socket, events, &running);
  finish_completed();
  if (code != CURLM_OK) start_over(multi_curl().strerror(code));
}

void Multi::finish_completed() {
  int left = 0;
  while (CURLMsg* message = multi_curl().info_read(multi_, &left)) {
    if (message->msg != CURLMSG_DONE) continue;
    CURL* easy = message->easy_handle;
    const CURLcode code = message->data.result;
    CurlTransfer* transfer = nullptr;
    multi_curl().getinfo(easy, CURLINFO_PRIVATE, &transfer);
    read_outcome(easy, code, transfer->error_buffer, *transfer->exchange);
    multi_curl().remove_handle(multi_, easy);
    transfer->end(code);
  }
}

}  // namespace

int copy_socket(int socket) { return ::fcntl(socket, F_DUPFD_CLOEXEC, 0); }

std::shared_ptr<CurlMulti> CurlMulti::create(AnyExecutor strand, CopySocket copy) {
  return std::make_shared<Multi>(std::move(strand), std::move(copy));
}

}  // namespace alloy::net
