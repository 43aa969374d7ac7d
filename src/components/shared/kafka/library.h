// librdkafka's functions, loaded when first needed. Only for what wraps it.
#pragma once

#include <librdkafka/rdkafka.h>

#include "base/system/dynamic_library.h"

namespace alloy::kafka {

struct Library {
  explicit Library(const DynamicLibrary& file);

  // Each is rd_kafka_<name>, but that make is rd_kafka_new, and that those for the offsets of
  // consumer groups have shorter names.
  decltype(&rd_kafka_assign) assign = nullptr;
  decltype(&rd_kafka_commit_queue) commit_queue = nullptr;
  decltype(&rd_kafka_committed) committed = nullptr;
  decltype(&rd_kafka_conf_destroy) conf_destroy = nullptr;
  decltype(&rd_kafka_conf_get_default_topic_conf) conf_get_default_topic_conf = nullptr;
  decltype(&rd_kafka_conf_new) conf_new = nullptr;
  decltype(&rd_kafka_conf_set) conf_set = nullptr;
  decltype(&rd_kafka_conf_set_background_event_cb) conf_set_background_event_cb = nullptr;
  decltype(&rd_kafka_conf_set_default_topic_conf) conf_set_default_topic_conf = nullptr;
  decltype(&rd_kafka_conf_set_events) conf_set_events = nullptr;
  decltype(&rd_kafka_conf_set_log_cb) conf_set_log_cb = nullptr;
  decltype(&rd_kafka_conf_set_opaque) conf_set_opaque = nullptr;
  decltype(&rd_kafka_conf_set_ssl_cert_verify_cb) conf_set_ssl_cert_verify_cb = nullptr;
  decltype(&rd_kafka_consumer_close_queue) consumer_close_queue = nullptr;
  decltype(&rd_kafka_consumer_closed) consumer_closed = nullptr;
  decltype(&rd_kafka_destroy) destroy = nullptr;
  decltype(&rd_kafka_destroy_flags) destroy_flags = nullptr;
  decltype(&rd_kafka_err2str) err2str = nullptr;
  decltype(&rd_kafka_error_code) error_code = nullptr;
  decltype(&rd_kafka_error_destroy) error_destroy = nullptr;
  decltype(&rd_kafka_error_string) error_string = nullptr;
  decltype(&rd_kafka_event_destroy) event_destroy = nullptr;
  decltype(&rd_kafka_event_error) event_error = nullptr;
  decltype(&rd_kafka_event_error_string) event_error_string = nullptr;
  decltype(&rd_kafka_event_ListConsumerGroupOffsets_result) event_group_offsets = nullptr;
  decltype(&rd_kafka_event_message_next) event_message_next = nullptr;
  decltype(&rd_kafka_event_topic_partition_list) event_topic_partition_list = nullptr;
  decltype(&rd_kafka_event_type) event_type = nullptr;
  decltype(&rd_kafka_fatal_error) fatal_error = nullptr;
  decltype(&rd_kafka_get_watermark_offsets) get_watermark_offsets = nullptr;
  decltype(&rd_kafka_group_list_destroy) group_list_destroy = nullptr;
  decltype(&rd_kafka_group_result_error) group_result_error = nullptr;
  decltype(&rd_kafka_group_result_name) group_result_name = nullptr;
  decltype(&rd_kafka_group_result_partitions) group_result_partitions = nullptr;
  decltype(&rd_kafka_header_get_all) header_get_all = nullptr;
  decltype(&rd_kafka_incremental_assign) incremental_assign = nullptr;
  decltype(&rd_kafka_incremental_unassign) incremental_unassign = nullptr;
  decltype(&rd_kafka_ListConsumerGroupOffsets) list_group_offsets = nullptr;
  decltype(&rd_kafka_ListConsumerGroupOffsets_destroy) list_group_offsets_destroy = nullptr;
  decltype(&rd_kafka_ListConsumerGroupOffsets_new) list_group_offsets_new = nullptr;
  decltype(&rd_kafka_list_groups) list_groups = nullptr;
  decltype(&rd_kafka_new) make = nullptr;
  decltype(&rd_kafka_mem_free) mem_free = nullptr;
  decltype(&rd_kafka_memberid) memberid = nullptr;
  decltype(&rd_kafka_message_broker_id) message_broker_id = nullptr;
  decltype(&rd_kafka_message_headers) message_headers = nullptr;
  decltype(&rd_kafka_message_latency) message_latency = nullptr;
  decltype(&rd_kafka_message_timestamp) message_timestamp = nullptr;
  decltype(&rd_kafka_metadata) metadata = nullptr;
  decltype(&rd_kafka_metadata_destroy) metadata_destroy = nullptr;
  decltype(&rd_kafka_oauthbearer_set_token) oauthbearer_set_token = nullptr;
  decltype(&rd_kafka_oauthbearer_set_token_failure) oauthbearer_set_token_failure = nullptr;
  decltype(&rd_kafka_offsets_for_times) offsets_for_times = nullptr;
  decltype(&rd_kafka_opaque) opaque = nullptr;
  decltype(&rd_kafka_pause_partitions) pause_partitions = nullptr;
  decltype(&rd_kafka_poll_set_consumer) poll_set_consumer = nullptr;
  decltype(&rd_kafka_produceva) produceva = nullptr;
  decltype(&rd_kafka_purge) purge = nullptr;
  decltype(&rd_kafka_queue_cb_event_enable) queue_cb_event_enable = nullptr;
  decltype(&rd_kafka_queue_destroy) queue_destroy = nullptr;
  decltype(&rd_kafka_queue_forward) queue_forward = nullptr;
  decltype(&rd_kafka_queue_get_background) queue_get_background = nullptr;
  decltype(&rd_kafka_queue_get_consumer) queue_get_consumer = nullptr;
  decltype(&rd_kafka_queue_get_main) queue_get_main = nullptr;
  decltype(&rd_kafka_queue_new) queue_new = nullptr;
  decltype(&rd_kafka_queue_poll) queue_poll = nullptr;
  decltype(&rd_kafka_rebalance_protocol) rebalance_protocol = nullptr;
  decltype(&rd_kafka_ListConsumerGroupOffsets_result_groups) result_groups = nullptr;
  decltype(&rd_kafka_resume_partitions) resume_partitions = nullptr;
  decltype(&rd_kafka_subscribe) subscribe = nullptr;
  decltype(&rd_kafka_topic_conf_new) topic_conf_new = nullptr;
  decltype(&rd_kafka_topic_conf_set_opaque) topic_conf_set_opaque = nullptr;
  decltype(&rd_kafka_topic_conf_set_partitioner_cb) topic_conf_set_partitioner_cb = nullptr;
  decltype(&rd_kafka_topic_name) topic_name = nullptr;
  decltype(&rd_kafka_topic_partition_list_add) topic_partition_list_add = nullptr;
  decltype(&rd_kafka_topic_partition_list_destroy) topic_partition_list_destroy = nullptr;
  decltype(&rd_kafka_topic_partition_list_new) topic_partition_list_new = nullptr;
  decltype(&rd_kafka_unsubscribe) unsubscribe = nullptr;
  decltype(&rd_kafka_version) version = nullptr;

  // These describe the cluster and the settings of its brokers and topics.
  decltype(&rd_kafka_clusterid) clusterid = nullptr;
  decltype(&rd_kafka_ConfigEntry_name) config_entry_name = nullptr;
  decltype(&rd_kafka_ConfigEntry_value) config_entry_value = nullptr;
  decltype(&rd_kafka_ConfigResource_destroy) config_resource_destroy = nullptr;
  decltype(&rd_kafka_ConfigResource_configs) config_resource_entries = nullptr;
  decltype(&rd_kafka_ConfigResource_error) config_resource_error = nullptr;
  decltype(&rd_kafka_ConfigResource_name) config_resource_name = nullptr;
  decltype(&rd_kafka_ConfigResource_new) config_resource_new = nullptr;
  decltype(&rd_kafka_DescribeConfigs) describe_configs = nullptr;
  decltype(&rd_kafka_event_DescribeConfigs_result) event_configs = nullptr;
  decltype(&rd_kafka_DescribeConfigs_result_resources) result_resources = nullptr;

 private:
  // Those that tell how far groups of consumers are.
  void bind_group_functions(const DynamicLibrary& file);
  void bind_describing_functions(const DynamicLibrary& file);
};

// Loads the library unless it is loaded.
Result<> load_library();

// The same for everybody. Only once load_library() has succeeded.
const Library& library();

}  // namespace alloy::kafka
