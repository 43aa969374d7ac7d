// The functions of librdkafka, which is loaded on first use. Only its wrappers should use them.
#pragma once

#include <librdkafka/rdkafka.h>

#include "base/system/dynamic_library.h"

namespace alloy::kafka {

struct Library {
  const DynamicLibrary& file;

  // Each member is the function rd_kafka_<name>, except that `make` is rd_kafka_new and the
  // functions for consumer group offsets have shorter names.
  decltype(&rd_kafka_assign) assign = file["rd_kafka_assign"];
  decltype(&rd_kafka_commit_queue) commit_queue = file["rd_kafka_commit_queue"];
  decltype(&rd_kafka_committed) committed = file["rd_kafka_committed"];
  decltype(&rd_kafka_conf_destroy) conf_destroy = file["rd_kafka_conf_destroy"];
  decltype(&rd_kafka_conf_get_default_topic_conf) conf_get_default_topic_conf =
      file["rd_kafka_conf_get_default_topic_conf"];
  decltype(&rd_kafka_conf_new) conf_new = file["rd_kafka_conf_new"];
  decltype(&rd_kafka_conf_set) conf_set = file["rd_kafka_conf_set"];
  decltype(&rd_kafka_conf_set_background_event_cb) conf_set_background_event_cb =
      file["rd_kafka_conf_set_background_event_cb"];
  decltype(&rd_kafka_conf_set_default_topic_conf) conf_set_default_topic_conf =
      file["rd_kafka_conf_set_default_topic_conf"];
  decltype(&rd_kafka_conf_set_events) conf_set_events = file["rd_kafka_conf_set_events"];
  decltype(&rd_kafka_conf_set_log_cb) conf_set_log_cb = file["rd_kafka_conf_set_log_cb"];
  decltype(&rd_kafka_conf_set_oauthbearer_token_refresh_cb) conf_set_oauthbearer_token_refresh_cb =
      file["rd_kafka_conf_set_oauthbearer_token_refresh_cb"];
  decltype(&rd_kafka_conf_set_opaque) conf_set_opaque = file["rd_kafka_conf_set_opaque"];
  decltype(&rd_kafka_conf_set_ssl_cert_verify_cb) conf_set_ssl_cert_verify_cb =
      file["rd_kafka_conf_set_ssl_cert_verify_cb"];
  decltype(&rd_kafka_consumer_close_queue) consumer_close_queue =
      file["rd_kafka_consumer_close_queue"];
  decltype(&rd_kafka_consumer_closed) consumer_closed = file["rd_kafka_consumer_closed"];
  decltype(&rd_kafka_destroy) destroy = file["rd_kafka_destroy"];
  decltype(&rd_kafka_destroy_flags) destroy_flags = file["rd_kafka_destroy_flags"];
  decltype(&rd_kafka_err2str) err2str = file["rd_kafka_err2str"];
  decltype(&rd_kafka_error_code) error_code = file["rd_kafka_error_code"];
  decltype(&rd_kafka_error_destroy) error_destroy = file["rd_kafka_error_destroy"];
  decltype(&rd_kafka_error_string) error_string = file["rd_kafka_error_string"];
  decltype(&rd_kafka_event_destroy) event_destroy = file["rd_kafka_event_destroy"];
  decltype(&rd_kafka_event_error) event_error = file["rd_kafka_event_error"];
  decltype(&rd_kafka_event_error_string) event_error_string = file["rd_kafka_event_error_string"];
  decltype(&rd_kafka_event_ListConsumerGroupOffsets_result) event_group_offsets =
      file["rd_kafka_event_ListConsumerGroupOffsets_result"];
  decltype(&rd_kafka_event_message_next) event_message_next = file["rd_kafka_event_message_next"];
  decltype(&rd_kafka_event_topic_partition_list) event_topic_partition_list =
      file["rd_kafka_event_topic_partition_list"];
  decltype(&rd_kafka_event_type) event_type = file["rd_kafka_event_type"];
  decltype(&rd_kafka_fatal_error) fatal_error = file["rd_kafka_fatal_error"];
  decltype(&rd_kafka_get_watermark_offsets) get_watermark_offsets =
      file["rd_kafka_get_watermark_offsets"];
  decltype(&rd_kafka_group_list_destroy) group_list_destroy = file["rd_kafka_group_list_destroy"];
  decltype(&rd_kafka_group_result_error) group_result_error = file["rd_kafka_group_result_error"];
  decltype(&rd_kafka_group_result_name) group_result_name = file["rd_kafka_group_result_name"];
  decltype(&rd_kafka_group_result_partitions) group_result_partitions =
      file["rd_kafka_group_result_partitions"];
  decltype(&rd_kafka_header_get_all) header_get_all = file["rd_kafka_header_get_all"];
  decltype(&rd_kafka_incremental_assign) incremental_assign = file["rd_kafka_incremental_assign"];
  decltype(&rd_kafka_incremental_unassign) incremental_unassign =
      file["rd_kafka_incremental_unassign"];
  decltype(&rd_kafka_ListConsumerGroupOffsets) list_group_offsets =
      file["rd_kafka_ListConsumerGroupOffsets"];
  decltype(&rd_kafka_ListConsumerGroupOffsets_destroy) list_group_offsets_destroy =
      file["rd_kafka_ListConsumerGroupOffsets_destroy"];
  decltype(&rd_kafka_ListConsumerGroupOffsets_new) list_group_offsets_new =
      file["rd_kafka_ListConsumerGroupOffsets_new"];
  decltype(&rd_kafka_list_groups) list_groups = file["rd_kafka_list_groups"];
  decltype(&rd_kafka_new) make = file["rd_kafka_new"];
  decltype(&rd_kafka_mem_free) mem_free = file["rd_kafka_mem_free"];
  decltype(&rd_kafka_memberid) memberid = file["rd_kafka_memberid"];
  decltype(&rd_kafka_message_broker_id) message_broker_id = file["rd_kafka_message_broker_id"];
  decltype(&rd_kafka_message_headers) message_headers = file["rd_kafka_message_headers"];
  decltype(&rd_kafka_message_latency) message_latency = file["rd_kafka_message_latency"];
  decltype(&rd_kafka_message_timestamp) message_timestamp = file["rd_kafka_message_timestamp"];
  decltype(&rd_kafka_metadata) metadata = file["rd_kafka_metadata"];
  decltype(&rd_kafka_metadata_destroy) metadata_destroy = file["rd_kafka_metadata_destroy"];
  decltype(&rd_kafka_oauthbearer_set_token) oauthbearer_set_token =
      file["rd_kafka_oauthbearer_set_token"];
  decltype(&rd_kafka_oauthbearer_set_token_failure) oauthbearer_set_token_failure =
      file["rd_kafka_oauthbearer_set_token_failure"];
  decltype(&rd_kafka_offsets_for_times) offsets_for_times = file["rd_kafka_offsets_for_times"];
  decltype(&rd_kafka_opaque) opaque = file["rd_kafka_opaque"];
  decltype(&rd_kafka_pause_partitions) pause_partitions = file["rd_kafka_pause_partitions"];
  decltype(&rd_kafka_poll_set_consumer) poll_set_consumer = file["rd_kafka_poll_set_consumer"];
  decltype(&rd_kafka_produceva) produceva = file["rd_kafka_produceva"];
  decltype(&rd_kafka_purge) purge = file["rd_kafka_purge"];
  decltype(&rd_kafka_queue_cb_event_enable) queue_cb_event_enable =
      file["rd_kafka_queue_cb_event_enable"];
  decltype(&rd_kafka_queue_destroy) queue_destroy = file["rd_kafka_queue_destroy"];
  decltype(&rd_kafka_queue_forward) queue_forward = file["rd_kafka_queue_forward"];
  decltype(&rd_kafka_queue_get_background) queue_get_background =
      file["rd_kafka_queue_get_background"];
  decltype(&rd_kafka_queue_get_consumer) queue_get_consumer = file["rd_kafka_queue_get_consumer"];
  decltype(&rd_kafka_queue_get_main) queue_get_main = file["rd_kafka_queue_get_main"];
  decltype(&rd_kafka_queue_new) queue_new = file["rd_kafka_queue_new"];
  decltype(&rd_kafka_queue_poll) queue_poll = file["rd_kafka_queue_poll"];
  decltype(&rd_kafka_rebalance_protocol) rebalance_protocol = file["rd_kafka_rebalance_protocol"];
  decltype(&rd_kafka_ListConsumerGroupOffsets_result_groups) result_groups =
      file["rd_kafka_ListConsumerGroupOffsets_result_groups"];
  decltype(&rd_kafka_resume_partitions) resume_partitions = file["rd_kafka_resume_partitions"];
  decltype(&rd_kafka_subscribe) subscribe = file["rd_kafka_subscribe"];
  decltype(&rd_kafka_topic_conf_new) topic_conf_new = file["rd_kafka_topic_conf_new"];
  decltype(&rd_kafka_topic_conf_set_opaque) topic_conf_set_opaque =
      file["rd_kafka_topic_conf_set_opaque"];
  decltype(&rd_kafka_topic_conf_set_partitioner_cb) topic_conf_set_partitioner_cb =
      file["rd_kafka_topic_conf_set_partitioner_cb"];
  decltype(&rd_kafka_topic_name) topic_name = file["rd_kafka_topic_name"];
  decltype(&rd_kafka_topic_partition_list_add) topic_partition_list_add =
      file["rd_kafka_topic_partition_list_add"];
  decltype(&rd_kafka_topic_partition_list_destroy) topic_partition_list_destroy =
      file["rd_kafka_topic_partition_list_destroy"];
  decltype(&rd_kafka_topic_partition_list_new) topic_partition_list_new =
      file["rd_kafka_topic_partition_list_new"];
  decltype(&rd_kafka_unsubscribe) unsubscribe = file["rd_kafka_unsubscribe"];
  decltype(&rd_kafka_version) version = file["rd_kafka_version"];

  // These functions describe the cluster and the settings of its brokers and topics.
  decltype(&rd_kafka_clusterid) clusterid = file["rd_kafka_clusterid"];
  decltype(&rd_kafka_ConfigEntry_name) config_entry_name = file["rd_kafka_ConfigEntry_name"];
  decltype(&rd_kafka_ConfigEntry_value) config_entry_value = file["rd_kafka_ConfigEntry_value"];
  decltype(&rd_kafka_ConfigResource_destroy) config_resource_destroy =
      file["rd_kafka_ConfigResource_destroy"];
  decltype(&rd_kafka_ConfigResource_configs) config_resource_entries =
      file["rd_kafka_ConfigResource_configs"];
  decltype(&rd_kafka_ConfigResource_error) config_resource_error =
      file["rd_kafka_ConfigResource_error"];
  decltype(&rd_kafka_ConfigResource_name) config_resource_name =
      file["rd_kafka_ConfigResource_name"];
  decltype(&rd_kafka_ConfigResource_new) config_resource_new = file["rd_kafka_ConfigResource_new"];
  decltype(&rd_kafka_DescribeConfigs) describe_configs = file["rd_kafka_DescribeConfigs"];
  decltype(&rd_kafka_event_DescribeConfigs_result) event_configs =
      file["rd_kafka_event_DescribeConfigs_result"];
  decltype(&rd_kafka_DescribeConfigs_result_resources) result_resources =
      file["rd_kafka_DescribeConfigs_result_resources"];
};

// Loads the library unless it is loaded.
Result<> load_library();

// Returns the process-wide function table. Call it only after load_library() has succeeded.
const Library& library();

}  // namespace alloy::kafka
