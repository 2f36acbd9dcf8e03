package io.pekkoraft.internal.projection.runtime;

import io.pekkoraft.internal.core.common.util.ApplicationCode;
import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.apache.pekko.projection.MergeableOffset;
import org.apache.pekko.projection.javadsl.SourceProvider;
import org.jspecify.annotations.Nullable;
import scala.jdk.javaapi.CollectionConverters;

/**
 * Fails a {@link ProjectionRun} (one execution of a projection instance) whose Kafka consumer would
 * skip records, or deliver those of aborted transactions. The check does nothing if the projection
 * has a different kind of source.
 *
 * <p>The offsets of the projection are stored in the event store, not in Kafka. After a rebalance,
 * however, a consumer reads from the position that {@code auto.offset.reset} or the committed
 * offsets of its consumer group specify, until its source has looked up the stored offsets. With
 * {@code auto.offset.reset=latest}, for example, it could jump over unprocessed records.
 *
 * <p>A forward jump in the offsets does not prove that records were skipped, because transactions
 * and compaction also leave gaps between offsets. A backward jump is ambiguous too: it may be a
 * redelivery, or the topic may have been deleted and created again. This class therefore inspects
 * the consumer's settings and queries the broker.
 *
 * <p>The methods block. A run calls them one at a time, but may use {@link #retention}
 * concurrently.
 */
final class KafkaCheck {
  /**
   * The maximum depth of nested source providers that is searched for the consumer settings. The
   * limit also terminates the search if providers refer to each other in a cycle.
   */
  private static final int MAX_DEPTH = 4;

  /**
   * The format of a partition name in the offsets of Pekko's Kafka source provider: the topic, a
   * hyphen, and the partition number.
   */
  private static final Pattern PARTITION = Pattern.compile("([\\w.-]+)-(\\d{1,9})");

  private final Supplier<Optional<Object>> position;
  private final Runnable recordGap;
  final KafkaRetention retention;

  /**
   * For each partition, the offset of the last record that the source has delivered, even if that
   * record was a redelivery.
   */
  private final Map<String, Long> delivered = new HashMap<>();

  /**
   * For each topic, the identity that it had when this run first saw it: see {@link
   * KafkaAdmin#topics}.
   */
  private final Map<String, String> topics = new ConcurrentHashMap<>();

  /**
   * The client for the broker, or null if no Kafka consumer settings have been found in the source
   * provider.
   */
  private @Nullable KafkaAdmin admin;

  /**
   * Creates the check for one run.
   *
   * @param position supplies the offset after which the source must continue. The run treats the
   *     Kafka records up to that offset as already processed
   * @param stored reads the offset that is currently stored
   * @param recordGap notes in the event store that the projection has missed Kafka records
   */
  KafkaCheck(
      Supplier<Optional<Object>> position, Supplier<Optional<Object>> stored, Runnable recordGap) {
    this.position = position;
    this.recordGap = recordGap;
    this.retention = new KafkaRetention(this::startOf, () -> numbersOf(stored.get()), recordGap);
  }

  static boolean isRecord(Object envelope) {
    return envelope.getClass().getName().equals("org.apache.kafka.clients.consumer.ConsumerRecord");
  }

  /**
   * Checks the settings of the provider's Kafka consumer, its consumer group, and the partitions
   * for which offsets are stored. Call this method before the source is opened.
   *
   * @return the offset that the run must store to pass records that Kafka has deleted, if any
   */
  Optional<MergeableOffset<Long>> begin(Object provider) {
    var settings = settingsIn(provider, MAX_DEPTH).orElse(null);
    if (settings == null) {
      return Optional.empty();
    }
    // An absent setting is rejected too, because Kafka's default is "latest".
    if (!"earliest".equalsIgnoreCase(KafkaAdmin.property(settings, "auto.offset.reset"))) {
      throw wrongSetting("auto.offset.reset", "earliest");
    } else if ("true".equalsIgnoreCase(KafkaAdmin.property(settings, "enable.auto.commit"))) {
      throw wrongSetting("enable.auto.commit", "false");
    } else if (!"read_committed"
        .equalsIgnoreCase(KafkaAdmin.property(settings, "isolation.level"))) {
      throw new IllegalArgumentException(
          "This Kafka consumer would deliver the records of aborted transactions. "
              + adding("isolation.level", "read_committed")
              + ".");
    }
    admin = new KafkaAdmin(settings);
    if (admin.hasCommittedOffsets()) {
      throw refusal(
          "Its group has committed offsets, at which it would continue. Give it another group with"
              + " withGroupId, or delete these offsets");
    }
    requireProcessedRecords(positions());
    return Optional.of(retention.checkPositions(positions()))
        .filter(lostTo -> !lostTo.isEmpty())
        .map(lostTo ->
            new MergeableOffset<>(
                scala.collection.immutable.Map.from(CollectionConverters.asScala(lostTo))));
  }

  /**
   * Checks an envelope that the source has delivered. The first record of a partition, and any
   * record whose offset does not increase, causes a check that the partition has not been
   * re-created or truncated. That check uses the offset from {@code position}, so call this method
   * before the run advances that offset to the envelope's offset.
   */
  void inspect(MergeableOffset<?> offset, Object envelope) {
    if (admin == null && isRecord(envelope)) {
      throw new IllegalArgumentException(
          "This Kafka consumer might skip records, and its settings can't be checked. Keep its"
              + " ConsumerSettings in a field of the SourceProvider.");
    } else if (admin != null) {
      numbersOf(offset).forEach(this::inspect);
    }
  }

  private void inspect(String partition, long offset) {
    var before = delivered.put(partition, offset);
    if (before == null || offset <= before) {
      var processedTo = positions().getOrDefault(partition, -1L);
      requireProcessedRecords(Map.of(partition, processedTo));
      // A partition without an offset begins with whichever record is the oldest.
      if (processedTo >= 0) {
        retention.delivered(partition, processedTo, offset);
      }
    } else {
      retention.delivered(partition, before, offset);
    }
  }

  /** Returns the oldest offset of a partition, or 0 if the name is not that of a known topic. */
  private long startOf(String partition) {
    var name = PARTITION.matcher(partition);
    return name.matches() && topics.containsKey(name.group(1))
        ? admin.startOf(name.group(1), Integer.parseInt(name.group(2)))
        : 0;
  }

  /**
   * Fails if it detects that a partition has been truncated to before its processed offset, or that
   * its topic has been re-created since this run first saw it. Before it fails, the method records
   * in the event store that the projection has missed records, because the loss can no longer be
   * detected once the new partition has grown past the old offset.
   *
   * @param processedTo the offset of the last record that counts as processed, by partition name
   */
  private void requireProcessedRecords(Map<String, Long> processedTo) {
    var existing = admin.topics();
    processedTo.forEach((partition, offset) -> {
      var name = PARTITION.matcher(partition);
      var identity = name.matches() ? existing.get(name.group(1)) : null;
      if (identity == null) {
        return;
      }
      var topic = name.group(1);
      if (!identity.equals(topics.computeIfAbsent(topic, any -> identity))
          || admin.endOf(topic, Integer.parseInt(name.group(2))) <= offset) {
        recordGap.run();
        throw new IllegalStateException(
            "Partition "
                + partition
                + " was re-created or truncated, so the projection would treat its new records"
                + " as already processed. Rebuild the projection.");
      }
    });
  }

  void close() {
    if (admin != null) {
      admin.close();
    }
  }

  private Map<String, Long> positions() {
    return numbersOf(position.get());
  }

  private static Map<String, Long> numbersOf(Optional<Object> offset) {
    return offset.orElse(null) instanceof MergeableOffset<?> it ? numbersOf(it) : Map.of();
  }

  private static Map<String, Long> numbersOf(MergeableOffset<?> offset) {
    var numbers = new HashMap<String, Long>();
    CollectionConverters.asJava(offset.entries())
        .forEach((partition, value) -> {
          if (value instanceof Number number) {
            numbers.put(partition, number.longValue());
          }
        });
    return numbers;
  }

  /**
   * Searches the fields of a source provider, and of the providers nested in it up to a limited
   * depth, for Kafka's {@code ConsumerSettings}. Reflection is needed because Pekko's {@code
   * KafkaSourceProvider} has no accessor for the settings.
   */
  private static Optional<Object> settingsIn(Object owner, int depth) {
    if (owner.getClass().getSimpleName().equals("ConsumerSettings")) {
      return Optional.of(owner);
    } else if (depth < 0 || !isProvider(owner)) {
      return Optional.empty();
    }
    return fieldsOf(owner).stream().flatMap(it -> settingsIn(it, depth - 1).stream()).findFirst();
  }

  private static boolean isProvider(Object value) {
    return value instanceof SourceProvider
        || value instanceof org.apache.pekko.projection.scaladsl.SourceProvider;
  }

  private static List<Object> fieldsOf(Object owner) {
    var values = new ArrayList<>();
    for (Class<?> type = owner.getClass(); type != null; type = type.getSuperclass()) {
      for (Field field : type.getDeclaredFields()) {
        var value = field.trySetAccessible() ? ApplicationCode.call(() -> field.get(owner)) : null;
        if (value != null) {
          values.add(value);
        }
      }
    }
    return values;
  }

  private static IllegalArgumentException wrongSetting(String name, String value) {
    return refusal(adding(name, value));
  }

  private static String adding(String name, String value) {
    return "Add withProperty(\"" + name + "\", \"" + value + "\") to its ConsumerSettings";
  }

  private static IllegalArgumentException refusal(String remedy) {
    return new IllegalArgumentException(
        "This Kafka consumer would skip records when its group rebalances. " + remedy + ".");
  }
}
