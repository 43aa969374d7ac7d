#include "services/cost/cluster_rows.h"

#include <algorithm>
#include <random>

#include <boost/asio/this_coro.hpp>
#include <fmt/format.h>

#include "base/contains.h"
#include "net/url.h"
#include "services/cost/rows.h"
#include "services/cost/tally.h"
#include "services/http/http_service.h"
#include "text/json_document.h"

namespace alloy::cost {
namespace {

constexpr const char* calls_id = "cost";
constexpr size_t rounds_max = 8;
constexpr size_t node_list_bytes_max = 2 << 20;
constexpr Duration answers_time = 15s;

// The bound keeps the sum of any number of nodes from overflowing.
int64_t count_in(const JsonNode& node) {
  return std::clamp(node.integer(), -(int64_t{1} << 40), int64_t{1} << 40);
}

Amount amount_in(const JsonNode& row) {
  const auto size = [&](std::string_view name) {
    return std::clamp(row[name].number(), 0.0, 1e18);
  };
  return {count_in(row["series"]), count_in(row["growth"]), size("bytes"), size("sent_items"),
          size("sent_bytes")};
}

void add_to(Row& sum, const JsonNode& row) {
  sum.amount += amount_in(row);
  sum.values = std::max(sum.values, count_in(row["values"]));
  sum.sample.merge(row["sample"].text());
}

std::string only_parameters(std::string_view query, std::initializer_list<std::string_view> names) {
  std::multimap<std::string, std::string> kept;
  for (const auto& [name, value] : net::parse_query(query))
    if (contains(names, name)) kept.emplace(name, value);
  return net::encode_query(kept);
}

}  // namespace

net::ServerResponse add_up(const NodeLists& lists, std::string_view query, Duration counted_max) {
  Rows rows{};
  std::map<std::string, Row> sums;
  size_t nodes = 0;
  pages::JsonWriter json;
  json.open('{').key("missing_nodes").open('[');
  for (const auto& [node, text] : lists) {
    const auto document = JsonDocument::parse(text);
    if (!document || !document->root()["total"]) {
      json.text(node);
      continue;
    }
    const JsonNode root = document->root();
    const double now = std::min(root["counted_seconds"].number(),
                                std::chrono::duration<double>(counted_max).count());
    if (nodes++ == 0 || now < rows.times.now)
      rows.times = {now, now - root["sent_seconds"].number(),
                    now - root["growth_seconds"].number()};
    add_to(rows.total, root["total"]);
    rows.overflow += amount_in(root["overflow"]);
    for (const JsonNode& item : root["list"]["items"].elements())
      add_to(sums[std::string(item["name"].text())], item);
  }
  const Amount all = rows.total.amount;
  rows.total.amount = rows.total.sample.without_doubles(all);
  rows.overflow = rows.total.sample.without_doubles(rows.overflow);
  for (const auto& [name, sum] : sums) {
    // The total has the largest sample, so it corrects the estimates of its parts.
    const Row& sampled = sum.amount.series == all.series ? rows.total : sum;
    Amount amount = sampled.sample.without_doubles(sum.amount);
    const int64_t excess = std::max<int64_t>(amount.series - rows.total.amount.series, 0);
    amount += {.series = -excess, .growth = -std::min(excess, std::max<int64_t>(amount.growth, 0))};
    rows.list.push_back({name, amount, sum.values});
  }
  json.close(']').key("nodes").count(nodes);
  const Result<> written =
      write_rows(json, std::move(rows), only_parameters(query, {"sort", "offset", "limit"}));
  return written ? pages::json_answer(json.close('}'))
                 : pages::error_answer(400, written.error().message());
}

net::Handler ClusterRows::around(net::Handler own) {
  own_ = std::move(own);
  return [this](net::ServerRequest request) {
    return query_parameter(request.query, "cluster") == "true" ? gather(request.query)
                                                               : own_(std::move(request));
  };
}

Task<net::ServerResponse> ClusterRows::own_list(std::string query) {
  net::ServerRequest request;
  request.path = "cost";
  // The estimate's error depends on the combined sample, so each node of a large cluster sends
  // less.
  const size_t nodes = std::max<size_t>(cluster_.view()->ring.names().size(), 1);
  request.query = fmt::format("limit=1000&sample={}&{}", 4 * SeriesSample::size_max / nodes + 1,
                              only_parameters(query, {"signal", "by", "match", "sort", "q"}));
  co_return co_await own_(std::move(request));
}

Task<net::ServerResponse> ClusterRows::gather(std::string query) {
  const auto view = cluster_.view();
  std::set<std::string> others(view->ring.names().begin(), view->ring.names().end());
  others.erase(view->self);
  const auto round = std::make_shared<Round>();
  round->awaited = others;
  for (const std::string& node : others) round->lists[node];
  std::random_device random;
  const uint64_t number = uint64_t{random()} << 32 | random();
  {
    const MutexLock lock(mutex_);
    std::erase_if(rounds_, [](const auto& each) { return each.second.expired(); });
    if (rounds_.size() >= rounds_max)
      co_return pages::error_answer(503, "too many requests for the whole cluster at once");
    rounds_[number] = round;
  }
  net::ServerResponse own = co_await own_list(query);
  if (own.status != 200) co_return own;
  TaskGroup sending(co_await boost::asio::this_coro::executor, TaskGroup::Strands::shared);
  for (const std::string& node : others)
    sending.spawn(send(node, {false, number, view->self, query}));
  if (!others.empty()) co_await round->completed.wait(stop_.get_token(), answers_time);
  co_await sending.join();
  MutexLock lock(mutex_);
  NodeLists lists = std::exchange(round->lists, {});
  lock.unlock();
  lists[view->self] = std::move(own.body);
  co_return add_up(lists, query, real_clock().steady() - departed_.load());
}

Task<> ClusterRows::send(std::string node, Message message) {
  ProtobufWriter out;
  out.number(1, message.is_answer ? 1 : 0);
  out.number(2, message.round);
  out.text(3, message.node);
  out.text(4, message.text);
  const Result<> sent = co_await calls_.send(node, calls_id, out.bytes());
  if (!sent && !message.is_answer) note_answer({true, message.round, node, ""});
}

Result<> ClusterRows::take(std::string_view encoded, const HttpService& http) {
  Message message{number_at(encoded, 1) != 0, number_at(encoded, 2),
                  std::string(bytes_at(encoded, 3)),
                  std::string(bytes_at(encoded, 4).substr(0, node_list_bytes_max))};
  if (message.is_answer) {
    note_answer(std::move(message));
    return {};
  }
  if (!http.trusts_nodes()) return fail("the pages of this node need authentication");
  if (!contains(cluster_.view()->ring.names(), message.node))
    return fail("the sender is no member");
  const MutexLock lock(mutex_);
  if (questions_.size() >= rounds_max) return fail("too many questions", ErrorKind::full);
  questions_.push_back(std::move(message));
  asked_.notify();
  return {};
}

void ClusterRows::note_answer(Message answer) {
  const MutexLock lock(mutex_);
  const auto found = rounds_.find(answer.round);
  const auto round = found != rounds_.end() ? found->second.lock() : nullptr;
  if (!round || round->awaited.erase(answer.node) == 0) return;
  round->lists[answer.node] = std::move(answer.text);
  if (round->awaited.empty()) round->completed.notify();
}

// Averages of different times don't add up once the work has moved between the nodes. A node that
// leaves also takes its ended series with it.
void ClusterRows::note_members() {
  const auto view = cluster_.view();
  std::set<std::string> members(view->ring.names().begin(), view->ring.names().end());
  if (members == members_) return;
  if (!std::ranges::includes(members, members_)) departed_ = real_clock().steady();
  if (!members_.empty() || members.size() > 1) meter_.begin_sums_anew();
  members_ = std::move(members);
}

Task<> ClusterRows::run(const HttpService* http, StopToken stop) {
  const auto serving =
      calls_.serve(calls_id, [this, http](std::string_view text) { return take(text, *http); });
  const auto take_questions = [this] {
    const MutexLock lock(mutex_);
    return std::exchange(questions_, {});
  };
  const auto following = cluster_.subscribe([this] { asked_.notify(); });
  while (!stop.stop_requested()) {
    note_members();
    for (const Message& question : take_questions()) {
      net::ServerResponse list = co_await own_list(question.text);
      co_await send(question.node,
                    {true, question.round, cluster_.view()->self, std::move(list.body)});
    }
    co_await asked_.wait(stop);
  }
  stop_.request_stop();
}

}  // namespace alloy::cost
