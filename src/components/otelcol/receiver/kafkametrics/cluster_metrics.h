// Turns the state of a Kafka cluster into the metrics of the three scrapers.
#pragma once

#include "components/otelcol/shared/receiving/switched_metrics_builder.h"
#include "components/shared/kafka/cluster_state.h"

namespace alloy::otelcol::receiver_kafkametrics {

void add_brokers(const kafka::ClusterState& state, SwitchedMetricsBuilder& builder);
void add_topics(const kafka::ClusterState& state, SwitchedMetricsBuilder& builder);
void add_consumers(const kafka::ClusterState& state, SwitchedMetricsBuilder& builder);

}  // namespace alloy::otelcol::receiver_kafkametrics
