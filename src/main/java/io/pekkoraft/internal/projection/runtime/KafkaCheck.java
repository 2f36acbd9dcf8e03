package io.pekkoraft.internal.projection.runtime;

import io.pekkoraft.internal.core.common.util.ApplicationCode;
import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.apache.pekko.projection.MergeableOffset;
import org.apache.pekko.projection.javadsl.SourceProvider;
import org.jspecify.annotations.Nullable;
import scala.jdk.javaapi.CollectionConverters;

/**
 * Ends a run whose Kafka consumer would skip records. It does nothing for another source.
 *
 * <p>After a rebalance, a consumer goes on from where {@code auto.offset.reset} or its group says,
 * until its source has looked up the stored offsets. The offsets of the records do not show that
 * some were skipped, because transactions and compaction also leave gaps. Nor do they tell a replay
 * from a topic that has begun anew. So it looks at the consumer's settings, and asks the broker.
 *
 * <p>Its methods block. The steps of a run call them one after the other.
 */
final class KafkaCheck {
  /** How often a provider may be wrapped in another. This also ends the search in a cycle. */
  private static final int MAX_DEPTH = 4;

  /** How Pekko's provider names a partition in its offset. */
  private static final Pattern PARTITION = Pattern.compile("([\\w.-]+)-(\\d{1,9})");

  private final Supplier<Optional<Object>> position;
  private final Runnable recordGap;

  /** For each partition, the offset of the last record, also if that was a repetition. */
  private final Map<String, Long> delivered = new HashMap<>();

  /** The identity that each topic has had when this run first saw it. */
  private final Map<String, String> topics = new HashMap<>();

  /** Null unless the source has the settings of a consumer. */
  private @Nullable KafkaAdmin admin;

  /**
   * @param position the offset after which the run takes records
   * @param recordGap stores that the projection has missed records
   */
  KafkaCheck(Supplier<Optional<Object>> position, Runnable recordGap) {
    this.position = position;
    this.recordGap = recordGap;
  }

  static boolean isRecord(Object envelope) {
    return envelope.getClass().getName().equals("org.apache.kafka.clients.consumer.ConsumerRecord");
  }

  /** Call it before the source is opened. */
  void begin(Object provider) {
    var settings = settingsIn(provider, MAX_DEPTH).orElse(null);
    if (settings == null) {
      return;
    }
    // Kafka's default is latest.
    if (!"earliest".equalsIgnoreCase(KafkaAdmin.property(settings, "auto.offset.reset"))) {
      throw wrongSetting("auto.offset.reset", "earliest");
    } else if ("true".equalsIgnoreCase(KafkaAdmin.property(settings, "enable.auto.commit"))) {
      throw wrongSetting("enable.auto.commit", "false");
    }
    admin = new KafkaAdmin(settings);
    if (admin.hasCommittedOffsets()) {
      throw refusal(
          "Its group has committed offsets, at which it would continue. Give it another group with"
              + " withGroupId, or delete these offsets");
    }
    requireProcessedRecords(positions());
  }

  /** Call it before the position follows the envelope. */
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
      requireProcessedRecords(Map.of(partition, positions().getOrDefault(partition, -1L)));
    }
  }

  /** The gap is stored, because nothing shows it when a new topic has outgrown the old one. */
  private void requireProcessedRecords(Map<String, Long> processedTo) {
    var existing = admin.topics();
    processedTo.forEach(
        (partition, offset) -> {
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
                    + " was created anew or truncated, so its new records would be taken for"
                    + " processed ones. Rebuild the projection.");
          }
        });
  }

  void close() {
    if (admin != null) {
      admin.close();
    }
  }

  private Map<String, Long> positions() {
    return position.get().orElse(null) instanceof MergeableOffset<?> it ? numbersOf(it) : Map.of();
  }

  private static Map<String, Long> numbersOf(MergeableOffset<?> offset) {
    var numbers = new HashMap<String, Long>();
    CollectionConverters.asJava(offset.entries())
        .forEach(
            (partition, value) -> {
              if (value instanceof Number number) {
                numbers.put(partition, number.longValue());
              }
            });
    return numbers;
  }

  /** Pekko's {@code KafkaSourceProvider} has no accessor for them. */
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
    return refusal("Add withProperty(\"" + name + "\", \"" + value + "\") to its ConsumerSettings");
  }

  private static IllegalArgumentException refusal(String remedy) {
    return new IllegalArgumentException(
        "This Kafka consumer would skip records when its group rebalances. " + remedy + ".");
  }
}
