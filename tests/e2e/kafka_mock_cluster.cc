// A Kafka cluster for tests: librdkafka's mock brokers on a free loopback port, which speak the
// protocol as real ones do. With the address of a real broker as its argument, it uses that one.
// Prints "ok <brokers>" and then does what it is told, a command a line with words separated by
// blanks, and answers each with "ok ..." or "error ...":
//
//   topic <name> <partitions>
//   produce <topic> <partition> <count> <text>     values "<text> <number>", with the key "k"
//   send <topic> <partition> <value to the end of the line>
//   file <topic> <partition> <path>                values with their sizes before them (32 bits)
//   committed <group> <topic> <partition>          the offset; -1001: none
//
// Only for mock brokers:
//   fail <API key> <error> <count>                 the next requests of this kind
//   down | up                                      the (only) broker
#include <cstdint>
#include <cstdio>
#include <fstream>
#include <librdkafka/rdkafka.h>
#include <librdkafka/rdkafka_mock.h>
#include <map>
#include <memory>
#include <sstream>
#include <string>
#include <vector>

namespace {

constexpr int timeout_ms = 20'000;
constexpr int32_t broker = 1;

class Cluster {
 public:
  // `brokers`: of a cluster that is there; none: makes one.
  explicit Cluster(std::string brokers)
      : producer_(make_client(RD_KAFKA_PRODUCER, {{"linger.ms", "0"}})),
        brokers_(std::move(brokers)) {
    if (brokers_.empty()) {
      cluster_ = rd_kafka_mock_cluster_new(producer_, 1);
      brokers_ = rd_kafka_mock_cluster_bootstraps(cluster_);
    }
    rd_kafka_brokers_add(producer_, brokers_.c_str());
  }
  ~Cluster() {
    for (const auto& [group, client] : readers_) rd_kafka_destroy(client);
    if (cluster_ != nullptr) rd_kafka_mock_cluster_destroy(cluster_);
    rd_kafka_destroy(producer_);
  }
  Cluster(const Cluster&) = delete;
  Cluster& operator=(const Cluster&) = delete;

  const std::string& brokers() const { return brokers_; }

  std::string obey(const std::string& line) {
    std::istringstream words(line);
    std::string command;
    words >> command;
    if (command == "topic") {
      std::string name;
      int partitions = 0;
      words >> name >> partitions;
      return cluster_ == nullptr
                 ? create_topic(name, partitions)
                 : told(rd_kafka_mock_topic_create(cluster_, name.c_str(), partitions, 1));
    }
    if (command == "produce" || command == "send") return produce(words, command == "produce");
    if (command == "file") return produce_file(words);
    if (command == "committed") return committed(words);
    if (cluster_ == nullptr) return "error real brokers can't do this";
    if (command == "fail") return fail(words);
    if (command == "down") return told(rd_kafka_mock_broker_set_down(cluster_, broker));
    if (command == "up") return told(rd_kafka_mock_broker_set_up(cluster_, broker));
    return "error no such command";
  }

 private:
  static std::string told(rd_kafka_resp_err_t error) {
    return error == RD_KAFKA_RESP_ERR_NO_ERROR ? "ok"
                                               : std::string("error ") + rd_kafka_err2str(error);
  }

  static rd_kafka_t* make_client(rd_kafka_type_t type,
                                 const std::map<std::string, std::string>& settings) {
    char why[256];
    rd_kafka_conf_t* conf = rd_kafka_conf_new();
    for (const auto& [name, value] : settings)
      rd_kafka_conf_set(conf, name.c_str(), value.c_str(), why, sizeof why);
    rd_kafka_t* client = rd_kafka_new(type, conf, why, sizeof why);
    if (client == nullptr) std::fprintf(stderr, "%s\n", why), std::exit(1);
    return client;
  }

  std::string create_topic(const std::string& name, int partitions) {
    char why[256];
    rd_kafka_NewTopic_t* topic =
        rd_kafka_NewTopic_new(name.c_str(), partitions, 1, why, sizeof why);
    rd_kafka_queue_t* queue = rd_kafka_queue_new(producer_);
    rd_kafka_CreateTopics(producer_, &topic, 1, nullptr, queue);
    rd_kafka_event_t* event = rd_kafka_queue_poll(queue, timeout_ms);
    auto error = event == nullptr ? RD_KAFKA_RESP_ERR__TIMED_OUT : rd_kafka_event_error(event);
    if (error == RD_KAFKA_RESP_ERR_NO_ERROR) {
      size_t count = 0;
      const auto** results =
          rd_kafka_CreateTopics_result_topics(rd_kafka_event_CreateTopics_result(event), &count);
      if (count > 0) error = rd_kafka_topic_result_error(results[0]);
    }
    if (event != nullptr) rd_kafka_event_destroy(event);
    rd_kafka_queue_destroy(queue);
    rd_kafka_NewTopic_destroy(topic);
    return told(error);
  }

  // Waits for room in the library's queue.
  rd_kafka_resp_err_t produce_one(const std::string& topic, int partition, std::string& value) {
    while (true) {
      const auto error = rd_kafka_producev(
          producer_, RD_KAFKA_V_TOPIC(topic.c_str()), RD_KAFKA_V_PARTITION(partition),
          RD_KAFKA_V_KEY("k", 1), RD_KAFKA_V_VALUE(value.data(), value.size()),
          RD_KAFKA_V_MSGFLAGS(RD_KAFKA_MSG_F_COPY), RD_KAFKA_V_END);
      if (error != RD_KAFKA_RESP_ERR__QUEUE_FULL) return error;
      const auto flushed = rd_kafka_flush(producer_, timeout_ms);
      if (flushed != RD_KAFKA_RESP_ERR_NO_ERROR) return flushed;
    }
  }

  std::string produce_file(std::istringstream& words) {
    std::string topic;
    int partition = 0;
    std::string path;
    words >> topic >> partition >> path;
    std::ifstream file(path, std::ios::binary);
    if (!file) return "error no such file";
    uint32_t size = 0;
    std::string value;
    while (file.read(reinterpret_cast<char*>(&size), sizeof size)) {
      value.resize(size);
      file.read(value.data(), size);
      const auto error = produce_one(topic, partition, value);
      if (error != RD_KAFKA_RESP_ERR_NO_ERROR) return told(error);
    }
    return told(rd_kafka_flush(producer_, timeout_ms));
  }

  std::string produce(std::istringstream& words, bool numbered) {
    std::string topic;
    int partition = 0;
    int count = 1;
    words >> topic >> partition;
    if (numbered) words >> count;
    std::string text;
    std::getline(words >> std::ws, text);
    for (int i = 0; i < count; ++i) {
      std::string value = numbered ? text + " " + std::to_string(i) : text;
      const auto error = produce_one(topic, partition, value);
      if (error != RD_KAFKA_RESP_ERR_NO_ERROR) return told(error);
    }
    return told(rd_kafka_flush(producer_, timeout_ms));
  }

  // Asks as a consumer of the group would that is no member.
  std::string committed(std::istringstream& words) {
    std::string group;
    std::string topic;
    int32_t partition = 0;
    words >> group >> topic >> partition;
    rd_kafka_t*& reader = readers_[group];
    if (reader == nullptr)
      reader =
          make_client(RD_KAFKA_CONSUMER, {{"group.id", group}, {"bootstrap.servers", brokers()}});
    rd_kafka_topic_partition_list_t* list = rd_kafka_topic_partition_list_new(1);
    rd_kafka_topic_partition_t* asked =
        rd_kafka_topic_partition_list_add(list, topic.c_str(), partition);
    const auto error = rd_kafka_committed(reader, list, timeout_ms);
    const std::string answer = told(error) + " " + std::to_string(asked->offset);
    rd_kafka_topic_partition_list_destroy(list);
    return answer;
  }

  std::string fail(std::istringstream& words) {
    int api = 0;
    int error = 0;
    size_t count = 0;
    words >> api >> error >> count;
    const std::vector<rd_kafka_resp_err_t> errors(count, static_cast<rd_kafka_resp_err_t>(error));
    rd_kafka_mock_push_request_errors_array(cluster_, static_cast<int16_t>(api), count,
                                            errors.data());
    return "ok";
  }

  rd_kafka_t* producer_;
  rd_kafka_mock_cluster_t* cluster_ = nullptr;  // Null: the brokers are real.
  std::string brokers_;
  std::map<std::string, rd_kafka_t*> readers_;
};

}  // namespace

int main(int count, char** arguments) {
  Cluster cluster(count > 1 ? arguments[1] : "");
  const auto say = [](const std::string& text) {
    std::printf("%s\n", text.c_str());
    std::fflush(stdout);
  };
  say("ok " + cluster.brokers());
  std::string line;
  char buffer[65536];
  while (std::fgets(buffer, sizeof buffer, stdin) != nullptr) {
    line = buffer;
    while (!line.empty() && line.back() == '\n') line.pop_back();
    say(cluster.obey(line));
  }
  return 0;
}
