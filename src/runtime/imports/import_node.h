// An import block: gets content from its source, and offers what is declared in it. Content that is
// no module is reported and never replaces good content while the program runs; a load that would
// use it fails. With --config.on-failure=keep, new content is only offered, and a reload decides.
#pragma once

#include <memory>
#include <string>

#include "base/mutex.h"
#include "runtime/environment.h"
#include "runtime/imports/import_source.h"
#include "runtime/module.h"
#include "runtime/nodes/node.h"
#include "runtime/nodes/node_health.h"

namespace alloy::runtime {

class ImportNode final : public Node {
 public:
  ImportNode(Environment& environment, std::string_view name, std::string_view label,
             std::string module_id, std::unique_ptr<ImportSource> source,
             std::weak_ptr<NodeOwner> owner);

  Task<Outcome> evaluate(BlockContext context) override;
  bool is_started() const override { return true; }
  bool has_task() const override { return true; }
  bool is_ready() const override { return is_evaluated_; }
  Task<> run(StopToken stop) override;
  Task<> close() override;
  AnyExecutor strand() const override { return strand_; }

  Health health() const override { return health_.get(); }
  HealthState health_state() const override { return health_.state(); }
  void evaluated(const Outcome& outcome, WallTime now) override { health_.evaluated(outcome, now); }
  void started(WallTime now) override { health_.started(now); }
  void ended(std::string_view error, WallTime now) override { health_.ended(error, now); }
  std::shared_ptr<ImportSlot> import_slot() const override { return slot_; }

  // Returns the module that holds the nested imports, or null before the first load.
  std::shared_ptr<Module> imported() const;

  struct Offer {
    ConfigSource content;
    std::string refusal = {};  // Empty until a reload has refused the content.
  };
  std::optional<Offer> open_offer() const;
  // Records that a reload refused this content, unless newer content has been offered since.
  void refuse_offer(const ConfigSource& content, std::string_view reason);
  void renew_offer();

  // A module may change together with other files in its mount, so the controller decides when to
  // apply it.
  std::string mount() const { return source_->mount(); }
  // Returns the module's content in the file snapshot if it is new. With --config.on-failure=keep,
  // it also proposes the content to the controller.
  Task<std::optional<ConfigSource>> read_again(FileSnapshotPointer files);
  // Lets the import use the content. Only applies without --config.on-failure=keep.
  void permit(const ConfigSource& content);

  // The reason why imported content isn't used, worded for the log and for the health.
  struct Rejection {
    std::string_view log_message;
    std::string file;  // Empty if no particular file is at fault.
    std::string health_message;
    std::string reason;
  };

 private:
  std::optional<ConfigSource> running_content(const std::optional<Value>& arguments) const;
  ConfigSource content_to_use(const ConfigSource& newest, Occasion occasion) const;
  bool has_lost_good_content() const;
  bool has_nested_news() const;
  bool waits_for_reload(const ConfigSource& content);
  bool waits_for_permission(const ConfigSource& content);
  Task<> take_change(ConfigSource content);
  void note_source_failure(const Error& error);
  Task<Result<>> take(ConfigSource content, Occasion occasion);
  Task<> apply(ConfigSource content, Occasion occasion);
  Task<std::expected<void, Rejection>> load(ConfigSource content, Occasion occasion);
  void withhold_if_bad();
  Task<> start_imported();
  bool is_whole() const;
  void nested_changed();
  void offer();
  WallTime now() const { return environment_.options.clock.wall(); }

  Environment& environment_;
  std::string module_id_;
  std::unique_ptr<ImportSource> source_;
  AnyExecutor strand_;
  NodeHealth health_;
  Logger logger_;
  std::shared_ptr<ImportSlot> slot_ = std::make_shared<ImportSlot>();

  std::atomic<bool> is_evaluated_ = false;  // An evaluation has succeeded at least once.
  std::atomic<bool> nested_failed_ = false;
  AsyncLock loading_;  // Serialises the loads of evaluations and content changes.
  mutable Mutex mutex_;
  bool is_running_ GUARDED_BY(mutex_) = false;
  std::string module_path_ GUARDED_BY(mutex_);
  std::string outer_digests_ GUARDED_BY(mutex_);  // The digests of the enclosing imports.
  // Only a remote import stores its arguments. A prepared reload with equal ones needn't fetch.
  std::optional<Value> arguments_ GUARDED_BY(mutex_);
  std::optional<ConfigSource> good_content_ GUARDED_BY(mutex_);
  std::optional<Offer> offer_ GUARDED_BY(mutex_);
  std::string seen_ GUARDED_BY(mutex_);       // The fingerprint of the last content, valid or not.
  std::string permitted_ GUARDED_BY(mutex_);  // The fingerprint of the content given to permit().
  bool is_good_ GUARDED_BY(mutex_) = false;   // The last content was a valid module.
  bool source_failed_ GUARDED_BY(mutex_) = false;  // The source failed, so newer content may exist.
  // Holds the nested imports; null before the first load.
  std::shared_ptr<Module> imported_ GUARDED_BY(mutex_);
};

}  // namespace alloy::runtime
