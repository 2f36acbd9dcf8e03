package io.pekkoraft.kafka;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import kafka.server.KafkaConfig;
import kafka.server.KafkaRaftServer;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.GroupState;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.serialization.StringSerializer;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.metadata.storage.Formatter;

/** A Kafka broker in this JVM, with short heartbeats. */
final class Broker implements AutoCloseable {
  final String address = freeAddress();
  private final KafkaRaftServer server;
  private final Admin admin;
  private final KafkaProducer<String, String> producer;

  Broker(Path directory) throws Exception {
    var controller = freeAddress();
    new Formatter()
        .setNodeId(1)
        .setClusterId(Uuid.randomUuid().toString())
        .addDirectory(directory.toString())
        .setMetadataLogDirectory(directory.toString())
        .setControllerListenerName("CONTROLLER")
        .run();
    var settings = new Properties();
    settings.put("process.roles", "broker,controller");
    settings.put("node.id", "1");
    settings.put("log.dirs", directory.toString());
    settings.put("listeners", "PLAINTEXT://" + address + ",CONTROLLER://" + controller);
    settings.put("controller.listener.names", "CONTROLLER");
    settings.put("controller.quorum.voters", "1@" + controller);
    settings.put("auto.create.topics.enable", "false");
    settings.put("offsets.topic.replication.factor", "1");
    settings.put("offsets.topic.num.partitions", "1");
    settings.put("transaction.state.log.replication.factor", "1");
    settings.put("transaction.state.log.min.isr", "1");
    settings.put("transaction.state.log.num.partitions", "1");
    settings.put("group.initial.rebalance.delay.ms", "0");
    settings.put("group.consumer.min.heartbeat.interval.ms", "200");
    settings.put("group.consumer.heartbeat.interval.ms", "200");
    server = new KafkaRaftServer(KafkaConfig.fromProps(settings), Time.SYSTEM);
    server.startup();
    admin = Admin.create(Map.of("bootstrap.servers", address));
    producer =
        new KafkaProducer<>(
            Map.of("bootstrap.servers", address, "transactional.id", "test"),
            new StringSerializer(),
            new StringSerializer());
    producer.initTransactions();
  }

  private static String freeAddress() throws IOException {
    try (var socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      return "127.0.0.1:" + socket.getLocalPort();
    }
  }

  void createTopic(String topic, int partitions) throws Exception {
    admin.createTopics(List.of(new NewTopic(topic, partitions, (short) 1))).all().get();
  }

  void deleteTopic(String topic) throws Exception {
    admin.deleteTopics(List.of(topic)).all().get();
  }

  /** Deletes the first partition's records, as retention does. */
  void deleteRecords(String topic) {
    var records = Map.of(new TopicPartition(topic, 0), RecordsToDelete.beforeOffset(-1));
    admin.deleteRecords(records).all().toCompletionStage().toCompletableFuture().join();
  }

  /** Commits an offset of the first partition, as a former consumer of the group might have. */
  void commit(String group, String topic, long offset) throws Exception {
    var offsets = Map.of(new TopicPartition(topic, 0), new OffsetAndMetadata(offset));
    admin.alterConsumerGroupOffsets(group, offsets).all().get();
  }

  /** Appends the values to each partition, in a transaction, which leaves a gap in the offsets. */
  void append(String topic, int partitions, List<String> values) {
    producer.beginTransaction();
    for (var partition = 0; partition < partitions; partition++) {
      for (var value : values) {
        producer.send(new ProducerRecord<>(topic, partition, "" + partition, value));
      }
    }
    producer.commitTransaction();
  }

  /** Whether a rebalance has ended with so many members, each of which has partitions. */
  boolean isStable(String group, int members, int partitions) throws Exception {
    var description = admin.describeConsumerGroups(List.of(group)).all().get().get(group);
    var shares =
        description.members().stream().map(it -> it.assignment().topicPartitions().size()).toList();
    return description.groupState() == GroupState.STABLE
        && shares.size() == members
        && shares.stream().allMatch(share -> share == partitions / members);
  }

  @Override
  public void close() {
    producer.close();
    admin.close();
    server.shutdown();
    server.awaitShutdown();
  }
}
