#include "services/cluster/state_copies.h"

#include <algorithm>
#include <filesystem>

#include "base/protobuf.h"
#include "services/checked_file.h"
#include "services/cluster/http_cluster_calls.h"

namespace alloy {
namespace {

// This call id can't collide with the id of a component.
constexpr const char* copy_parts_call = "copies/parts";
constexpr const char* copy_question_call = "copies/question";
constexpr std::string_view copies_file_kind = "copies 1";
constexpr Duration copies_round_interval = 500ms;
constexpr Duration question_interval = 25ms;
constexpr int questions_per_round = 20;
constexpr size_t copy_part_bytes_max = 4 << 20;
constexpr size_t copies_max = 4096;
constexpr size_t copies_bytes_max = 256 << 20;
constexpr size_t copy_name_bytes_max = 4096;
// Saving waits a second per this many bytes, up to a minute.
constexpr size_t saved_copy_bytes_per_second = 200'000;

// Messages between nodes and the saved file are both sequences of these records.
struct CopiedPart {
  std::string_view id;
  std::string_view writer;
  std::string_view text;
  uint64_t version = 0;
  uint64_t expires_ms = 0;
  uint64_t offset = 0;

  void write(std::string& out) const {
    for (const std::string_view bytes : {id, writer, text}) {
      protobuf::append_varint(out, bytes.size());
      out += bytes;
    }
    for (const uint64_t number : {version, expires_ms, offset})
      protobuf::append_varint(out, number);
  }
  void read(ProtobufReader& in) {
    for (std::string_view* bytes : {&id, &writer, &text}) *bytes = in.take(in.varint());
    for (uint64_t* number : {&version, &expires_ms, &offset}) *number = in.varint();
    if (id.size() + writer.size() > copy_name_bytes_max) in.fail();
  }
};

}  // namespace

StateCopies::StateCopies(Cluster& cluster, HttpClusterCalls& calls, Clock& clock, Peers peers)
    : cluster_(cluster), calls_(calls), clock_(clock), peers_(std::move(peers)) {}

void StateCopies::replace(const std::string& id, std::string text, Duration lifetime) {
  const Key key{id, cluster_.view()->self};
  const MutexLock lock(mutex_);
  Copy& copy = copies_[key];
  copy = {.version = std::max(now_ms(), copy.version + 1),
          .expires_ms = now_ms() + static_cast<uint64_t>(lifetime / 1ms),
          .is_own = true,
          .text = std::move(text)};
  has_changed_ = true;
  has_work_.notify();
}

bool StateCopies::append(const std::string& id, std::string_view more) {
  const Key key{id, cluster_.view()->self};
  const MutexLock lock(mutex_);
  const auto found = copies_.find(key);
  if (found == copies_.end() || !found->second.is_own) return false;
  found->second.text += more;
  has_changed_ = true;
  has_work_.notify();
  return true;
}

bool StateCopies::is_up_to_date() {
  const std::vector<cluster::Peer> peers = peers_();
  const SteadyTime now = clock_.steady();
  const MutexLock lock(mutex_);
  if (!std::exchange(is_wanted_, true)) has_work_.notify();
  bool has_all = true;
  for (const cluster::Peer& peer : peers) {
    if (peer.is_self || peer.role == cluster::NodeRole::viewer) continue;
    Contact& contact = contacts_[peer.name];
    if (!contact.awaited_until) contact.awaited_until = now + wait_max;
    if (!contact.has_answered && now < *contact.awaited_until) has_all = false;
  }
  return has_all;
}

std::vector<std::string> StateCopies::texts_of(const std::string& id) const {
  const MutexLock lock(mutex_);
  std::vector<std::string> texts;
  for (auto at = copies_.lower_bound({id, ""}); at != copies_.end() && at->first.first == id; ++at)
    texts.push_back(at->second.text);
  return texts;
}

uint64_t StateCopies::news_of(const std::string& id) const {
  const MutexLock lock(mutex_);
  uint64_t news = 0;
  for (auto at = copies_.lower_bound({id, ""}); at != copies_.end() && at->first.first == id; ++at)
    news = std::max(news, at->second.news);
  return news;
}

Task<> StateCopies::resume(const std::string& storage_path, Executor& executor, Logger logger,
                           StopToken stop) {
  const CheckedFile file{storage_path + "/alloy_copies", copies_file_kind};
  // The error is ignored, since other code reports an unreadable storage folder.
  if (std::error_code ignored; std::filesystem::exists(file.path, ignored)) {
    const Result<std::string> text = file.read();
    const Result<> taken = text ? take_parts(*text) : std::unexpected(text.error());
    if (!taken) logger.warn("can't read the copies of singletons", {{"err", taken.error()}});
  }
  return run(file.path, &executor, std::move(logger), std::move(stop));
}

Task<> StateCopies::run(std::string path, Executor* executor, Logger logger, StopToken stop) {
  const Cluster::Subscription subscriptions[] = {
      calls_.serve(copy_parts_call, [this](std::string_view text) { return take_parts(text); }),
      calls_.serve(copy_question_call,
                   [this](std::string_view text) { return take_question(text); }),
      cluster_.subscribe([this] { has_work_.notify(); })};
  TaskGroup calling(executor->any());
  SteadyTime next_save = SteadyTime::min();
  bool has_warned = false;
  for (bool is_last = false; !is_last;) {
    is_last = co_await has_work_.wait(stop, copies_round_interval) == Wake::stopped;
    if (!is_last) begin_calls(calling, stop);
    if (!is_last && clock_.steady() < next_save) continue;
    std::optional<std::string> text = take_changed();
    if (!text) continue;
    const size_t pause_s = std::clamp<size_t>(text->size() / saved_copy_bytes_per_second, 1, 60);
    next_save = clock_.steady() + std::chrono::seconds(pause_s);
    const Result<> saved = co_await run_blocking(executor->blocking(), [&] {
      return CheckedFile{path, copies_file_kind}.write(*std::move(text));
    });
    if (!saved && !std::exchange(has_warned, true))
      logger.warn("can't save the copies of singletons", {{"err", saved.error()}});
  }
  co_await calling.join();
}

// Other nodes aren't called until there is a state backup, or a component that wants one.
void StateCopies::begin_calls(TaskGroup& calling, const StopToken& stop) {
  std::vector<std::string> members;
  for (const cluster::Peer& peer : peers_())
    if (!peer.is_self) members.push_back(peer.name);
  const MutexLock lock(mutex_);
  if (std::erase_if(copies_, [&](const auto& each) { return each.second.expires_ms < now_ms(); }))
    has_changed_ = true;
  for (const std::string& node : members) contacts_[node];
  std::erase_if(contacts_, [&](const auto& each) {
    const Contact& contact = each.second;
    return !std::ranges::binary_search(members, each.first) && !contact.wants_all &&
           !contact.is_sending && !contact.is_asking && clock_.steady() >= contact.kept_until;
  });
  for (auto& [node, contact] : contacts_) {
    const bool is_member = std::ranges::binary_search(members, node);
    if (is_member && (is_wanted_ || !copies_.empty()) && !contact.has_answered &&
        !std::exchange(contact.is_asking, true))
      calling.spawn(ask(node, stop));
    const bool has_more = next_for(contact) != nullptr;
    if (!has_more && !contact.is_sending) contact.wants_all = false;
    if (has_more && clock_.steady() >= contact.next_sending &&
        !std::exchange(contact.is_sending, true))
      calling.spawn(send(node));
  }
}

// Asks a node for its copies. One that doesn't know the call has none. Later rounds retry failures.
Task<> StateCopies::ask(std::string node, StopToken stop) {
  std::string question;
  protobuf::append_varint(question, process_);
  question += cluster_.view()->self;
  bool has_answered = false;
  for (int left = questions_per_round; !has_answered && left > 0; --left) {
    has_answered = (co_await call(node, copy_question_call, question)).has_value();
    if (!has_answered && co_await sleep_for(question_interval, stop) == Wake::stopped) break;
  }
  const MutexLock lock(mutex_);
  contacts_[node].has_answered = has_answered;
  contacts_[node].is_asking = false;
}

// Handles a request for copies, which fails until the asking node has received them all.
Result<> StateCopies::take_question(std::string_view message) {
  ProtobufReader in(message);
  const uint64_t process = in.varint();
  const std::string node(message.substr(std::min(protobuf::varint_size(process), message.size())));
  const MutexLock lock(mutex_);
  if (copies_.empty()) return {};
  if (in.is_broken() || node.size() > copy_name_bytes_max ||
      (contacts_.size() >= copies_max && !contacts_.contains(node)))
    return fail("the question can't be taken", ErrorKind::invalid);
  Contact& contact = contacts_[node];
  // The asking node may not be in this node's member list yet.
  contact.kept_until = clock_.steady() + wait_max;
  if (std::exchange(contact.process, process) != process) {
    contact.has.clear();
    contact.wants_all = true;
    contact.next_sending = SteadyTime::min();
  }
  if (!contact.wants_all) return {};
  has_work_.notify();
  return fail("the copies are on their way");
}

const StateCopies::Key* StateCopies::next_for(const Contact& contact) const {
  for (const auto& [key, copy] : copies_) {
    if (!copy.is_own && !contact.wants_all) continue;
    const auto known = contact.has.find(key);
    if (known == contact.has.end() || known->second != std::pair(copy.version, copy.text.size()))
      return &key;
  }
  return nullptr;
}

Task<> StateCopies::send(std::string node) {
  while (true) {
    std::string message;
    {
      const MutexLock lock(mutex_);
      Contact& contact = contacts_[node];
      const Key* const key = next_for(contact);
      if (key == nullptr) {
        std::erase_if(contact.has, [this](const auto& each) {
          mutex_.assume_held();
          return !copies_.contains(each.first);
        });
        contact.wants_all = contact.is_sending = false;
        co_return;
      }
      const Copy& copy = copies_[*key];
      auto& [version, size] = contact.has[*key];
      if (std::exchange(version, copy.version) != copy.version) size = 0;
      const auto text = std::string_view(copy.text).substr(size, copy_part_bytes_max);
      CopiedPart{key->first, key->second, text, version, copy.expires_ms, size}.write(message);
      size += text.size();
    }
    const Result<bool> sent = co_await call(node, copy_parts_call, std::move(message));
    if (sent && *sent) continue;
    const MutexLock lock(mutex_);
    Contact& contact = contacts_[node];
    contact.has.clear();
    contact.process = 0;  // The peer's next request for copies starts from scratch.
    contact.wants_all = contact.is_sending = false;
    const bool is_older = sent.has_value();
    contact.next_sending = clock_.steady() + (is_older ? 1min : copies_round_interval);
    co_return;
  }
}

// Returns false if the node doesn't know the call.
Task<Result<bool>> StateCopies::call(std::string node, const char* id, std::string message) {
  const std::vector<cluster::Peer> peers = peers_();
  const auto peer = std::ranges::find(peers, node, &cluster::Peer::name);
  if (peer == peers.end()) co_return fail(node + " is no node of the cluster");
  co_return co_await calls_.offer(peer->address, id, std::move(message));
}

// Several nodes may pass on the same text, so a part can overlap with what is here.
Result<> StateCopies::take_parts(std::string_view message) {
  const MutexLock lock(mutex_);
  size_t bytes = 0;
  for (const auto& [key, copy] : copies_) bytes += copy.text.size();
  for (ProtobufReader in(message); !in.at_end();) {
    CopiedPart part;
    part.read(in);
    if (in.is_broken()) return fail("a copy is malformed", ErrorKind::invalid);
    const Key key(part.id, part.writer);
    bytes += part.text.size();
    if (bytes > copies_bytes_max || (copies_.size() >= copies_max && !copies_.contains(key)))
      return {};
    Copy& copy = copies_[key];
    if (copy.is_own || part.version < copy.version) continue;
    const size_t size = part.version == copy.version ? copy.text.size() : 0;
    if (part.offset > size) return fail("the beginning of a copy is missing");
    if (size > 0 && part.offset + part.text.size() <= size) continue;
    copy.text.resize(part.offset);
    copy.text += part.text;
    copy.version = part.version;
    copy.expires_ms = part.expires_ms;
    copy.news = ++news_;
    has_changed_ = true;
  }
  return {};
}

std::optional<std::string> StateCopies::take_changed() {
  const MutexLock lock(mutex_);
  if (!std::exchange(has_changed_, false)) return std::nullopt;
  std::string text;
  for (const auto& [key, copy] : copies_)
    CopiedPart{key.first, key.second, copy.text, copy.version, copy.expires_ms}.write(text);
  return text;
}

}  // namespace alloy
