// Makes the attempts for one request until the endpoint has it or it is given up: pauses between
// them, halves what is too large, and lets others have the slot where the order allows it.
#pragma once

#include <functional>

#include "components/shared/outgoing/concurrency.h"
#include "components/shared/outgoing/endpoint_health.h"
#include "components/shared/outgoing/request.h"
#include "components/shared/outgoing/request_slots.h"
#include "components/shared/outgoing/retries.h"

namespace alloy::outgoing {

// What a request has to tell the others of its endpoint. From any thread.
class Traffic {
 public:
  virtual ~Traffic() = default;
  virtual Concurrency::Attempt begin_attempt(const Request& request) = 0;
  virtual void end_attempt(const Concurrency::Attempt& attempt, const Answer& answer) = 0;
  // The requests behind this one may go, although it has no answer yet.
  virtual void let_pass(Request& request) = 0;
  // It has failed after that. No new ones go until it is settled.
  virtual void hold_back_for(Request& request) = 0;
  // The endpoint limits its tenant. Returns false if it has to wait like any failed request.
  virtual bool limit_tenant(const Request& request, Duration wait) = 0;
};

class RequestRetrier {
 public:
  struct Options {
    Clock& clock;
    const Logger& logger;
    EndpointHealth& endpoint_health;
    RequestSlots& slots;
    Traffic& traffic;
  };
  // All of this outlives the courier.
  RequestRetrier(Options options, Request& request)
      : options_(options),
        request_(request),
        begun_at_(options.clock.steady()),
        retries_(begun_at_) {}

  // Begins in a slot. Returns true if the request is to be settled; false if the run ends first.
  Task<bool> run(StopToken stop);

 private:
  enum class Pause : unsigned char { in_slot, in_slot_during_outage, aside };

  Result<bool> load(const Transport& transport);
  Task<Answer> attempt(const Transport* transport, StopToken stop);
  bool halve(const Answer& answer, const Transport& transport);
  bool take_next_part();
  Pause note_failure(const Answer& answer, const Transport& transport);
  Task<bool> pause(Pause kind, Duration wait, StopToken changed, StopToken stop);

  const Options options_;
  Request& request_;
  const SteadyTime begun_at_;
  // The following are about the present part.
  Retries retries_;
  uint64_t attempts_ = 0;
  int limits_ = 0;  // The answers in a row that named a limit.
};

}  // namespace alloy::outgoing
