package io.pekkoraft.kafka;

import static java.util.concurrent.CompletableFuture.completedStage;
import static java.util.concurrent.TimeUnit.MILLISECONDS;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.pekko.NotUsed;
import org.apache.pekko.kafka.ConsumerSettings;
import org.apache.pekko.kafka.RestrictedConsumer;
import org.apache.pekko.kafka.Subscriptions;
import org.apache.pekko.kafka.javadsl.Consumer;
import org.apache.pekko.kafka.javadsl.PartitionAssignmentHandler;
import org.apache.pekko.projection.MergeableOffset;
import org.apache.pekko.projection.OffsetVerification;
import org.apache.pekko.projection.javadsl.SourceProvider;
import org.apache.pekko.projection.javadsl.VerifiableSourceProvider;
import org.apache.pekko.stream.javadsl.Source;
import scala.jdk.javaapi.CollectionConverters;

/**
 * Stands in for Pekko Projection's {@code KafkaSourceProvider}, and has the habits that make it
 * hard to count its records. It reads the stored offsets only 500 ms after an assignment, and it
 * takes the partitions of the last assignment for all that it has.
 */
final class TopicProvider
    extends SourceProvider<MergeableOffset<Long>, ConsumerRecord<String, String>>
    implements VerifiableSourceProvider<MergeableOffset<Long>, ConsumerRecord<String, String>>,
        PartitionAssignmentHandler {
  private static final int MAX_PARTITIONS = 16;

  private final ConsumerSettings<String, String> settings;
  private final String topic;
  private volatile Set<String> verified = Set.of();

  /** Runs after the projection has checked the broker, and before the consumer starts. */
  volatile Runnable beforeOpening = () -> {};

  TopicProvider(ConsumerSettings<String, String> settings, String topic) {
    this.settings = settings;
    this.topic = topic;
  }

  @Override
  public CompletionStage<Source<ConsumerRecord<String, String>, NotUsed>> source(
      Supplier<CompletionStage<Optional<MergeableOffset<Long>>>> offset) {
    beforeOpening.run();
    var subscription = Subscriptions.topics(topic).withPartitionAssignmentHandler(this);
    var later = CompletableFuture.delayedExecutor(500, MILLISECONDS);
    return completedStage(
        Consumer.plainPartitionedManualOffsetSource(
                settings,
                subscription,
                assigned ->
                    completedStage(offset)
                        .thenComposeAsync(Supplier::get, later)
                        .thenApply(stored -> starts(assigned, stored)))
            .flatMapMerge(MAX_PARTITIONS, partition -> partition.second())
            .mapMaterializedValue(control -> NotUsed.getInstance()));
  }

  /** If only other partitions have stored offsets, a partition begins where the consumer is. */
  private static Map<TopicPartition, Object> starts(
      Set<TopicPartition> assigned, Optional<MergeableOffset<Long>> stored) {
    var starts = new HashMap<TopicPartition, Object>();
    for (var partition : assigned) {
      var last = stored.isEmpty() ? Long.valueOf(-1) : entries(stored.get()).get("" + partition);
      if (last != null) {
        starts.put(partition, last + 1);
      }
    }
    return starts;
  }

  private static Map<String, Long> entries(MergeableOffset<Long> offset) {
    return CollectionConverters.asJava(offset.entries());
  }

  @Override
  public MergeableOffset<Long> extractOffset(ConsumerRecord<String, String> record) {
    var entry = Map.of(record.topic() + "-" + record.partition(), record.offset());
    return new MergeableOffset<>(
        scala.collection.immutable.Map.from(CollectionConverters.asScala(entry)));
  }

  @Override
  public long extractCreationTime(ConsumerRecord<String, String> record) {
    return record.timestamp();
  }

  @Override
  public OffsetVerification verifyOffset(MergeableOffset<Long> offset) {
    return verified.containsAll(entries(offset).keySet())
        ? OffsetVerification.verificationSuccess()
        : OffsetVerification.verificationFailure("The partition is not assigned.");
  }

  @Override
  public void onAssign(Set<TopicPartition> assigned, RestrictedConsumer consumer) {
    verified = Set.copyOf(assigned.stream().map(TopicPartition::toString).toList());
  }

  @Override
  public void onRevoke(Set<TopicPartition> revoked, RestrictedConsumer consumer) {
    var rest = new HashSet<>(verified);
    revoked.forEach(partition -> rest.remove(partition.toString()));
    verified = rest;
  }

  @Override
  public void onLost(Set<TopicPartition> lost, RestrictedConsumer consumer) {
    onRevoke(lost, consumer);
  }

  @Override
  public void onStop(Set<TopicPartition> current, RestrictedConsumer consumer) {
    verified = Set.of();
  }
}
