// Handles labels from outside, of which there can be any number, in any order and of any size.
#pragma once

#include <span>
#include <vector>

#include "signals/labels.h"
#include "signals/otlp/request_budget.h"

namespace alloy {

// Sorts, and keeps the last of several labels with one name.
void sort_labels(std::vector<Label>& labels);

// Has the effect of set() for each label, which would take quadratic time in descending order.
void set_all(LabelBuilder& builder, std::vector<Label> labels);

// Returns the memory of a copy with its texts.
size_t label_bytes(std::span<const Label> labels);

// Charges labels that are stored once, and that later components read or write for each item.
Result<> charge_labels(otlp::RequestBudget& budget, std::span<const Label> labels, size_t items);

}  // namespace alloy
