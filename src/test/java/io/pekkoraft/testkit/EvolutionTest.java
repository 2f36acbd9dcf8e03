package io.pekkoraft.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.pekkoraft.CborSerializable;
import io.pekkoraft.Command;
import io.pekkoraft.CommandHandler;
import io.pekkoraft.FullTier;
import io.pekkoraft.StateMachine;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.function.IntUnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.LongStream;
import org.apache.pekko.serialization.jackson.JacksonMigration;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests {@link Evolution} with the examples of docs/journal/stored-data.md, in which version 2 of
 * an order adds the field {@code notes}.
 */
@FullTier
class EvolutionTest {
  @TempDir private Path recorded;

  record Add(long amount) implements Command<Long>, CborSerializable {}

  record OrderV1(long sum) implements CborSerializable {}

  record Order(long sum, List<String> notes) implements CborSerializable {}

  static final class Orders extends StateMachine<OrderV1> {
    @Override
    public OrderV1 emptyState() {
      return new OrderV1(0);
    }

    @Override
    public CommandHandler<OrderV1> commandHandler() {
      return newCommandHandlerBuilder()
          .onCommand(
              Add.class,
              (order, add) ->
                  Effect().persist(new OrderV1(order.sum() + add.amount())).thenReply(add.amount()))
          .build();
    }
  }

  static final class NewOrders extends StateMachine<Order> {
    @Override
    public Order emptyState() {
      return new Order(0, List.of());
    }

    @Override
    public CommandHandler<Order> commandHandler() {
      return newCommandHandlerBuilder()
          .onCommand(
              Add.class,
              (order, add) ->
                  Effect()
                      .persist(new Order(order.sum() + add.amount(), List.copyOf(order.notes())))
                      .thenReply(add.amount()))
          .build();
    }
  }

  public static final class OrderMigration extends JacksonMigration {
    @Override
    public int currentVersion() {
      return 2;
    }

    @Override
    public String transformClassName(int fromVersion, String className) {
      return Order.class.getName(); // Needed only where the class was renamed or moved.
    }

    @Override
    public JsonNode transform(int fromVersion, JsonNode order) {
      if (fromVersion < 2) {
        ((ObjectNode) order).putArray("notes");
      }
      return order;
    }
  }

  private static Config configWithMigration(Class<?> migration) {
    var settings = "pekko.serialization.jackson.migrations { \"%s\" = \"%s\", \"%s\" = \"%2$s\" }";
    return ConfigFactory.parseString(
            String.format(
                Locale.ROOT,
                settings,
                OrderV1.class.getName(),
                migration.getName(),
                Order.class.getName()))
        .withFallback(ConfigFactory.load());
  }

  /**
   * An incomplete migration: it renames the class but does not add {@code notes}, which stay null.
   */
  public static final class RenameOnlyMigration extends JacksonMigration {
    @Override
    public int currentVersion() {
      return 2;
    }

    @Override
    public String transformClassName(int fromVersion, String className) {
      return Order.class.getName();
    }

    @Override
    public JsonNode transform(int fromVersion, JsonNode order) {
      return order;
    }
  }

  @Test
  @DisplayName(
      "a new version can use the previous version's states only if the migration adds the new"
          + " field")
  void migrates() {
    Evolution.of(new Orders()).record(recorded, new Add(1), new Add(41));
    Evolution.of(new Orders()).replay(recorded);
    var next = Evolution.of(new NewOrders());
    assertThatThrownBy(
            () -> next.withConfig(configWithMigration(RenameOnlyMigration.class)).replay(recorded))
        .isInstanceOf(AssertionError.class)
        .hasMessageContaining(recorded.toString())
        .hasMessageContaining("002-Add.input can't be applied to the recorded state")
        .hasMessageContaining("NullPointerException");
    next.withConfig(configWithMigration(OrderMigration.class)).replay(recorded);
  }

  /** Reads orders of version 2 as those of version 1. */
  public static final class RollbackMigration extends JacksonMigration {
    @Override
    public int currentVersion() {
      return 2;
    }

    @Override
    public String transformClassName(int fromVersion, String className) {
      return OrderV1.class.getName();
    }

    @Override
    public JsonNode transform(int fromVersion, JsonNode order) {
      return order;
    }
  }

  @Test
  @DisplayName("an old version ignores a field that the next one has added")
  void addedField() {
    Evolution.of(new NewOrders()).record(recorded, new Add(1), new Add(41));
    Evolution.of(new Orders())
        .withConfig(configWithMigration(RollbackMigration.class))
        .replay(recorded);
  }

  record Raise(long amount) implements Command<Long>, CborSerializable {}

  /** Adds each amount multiplied by a factor. Different factors stand for different releases. */
  static final class Sum extends StateMachine<Long> {
    private final int factor;

    Sum(int factor) {
      this.factor = factor;
    }

    @Override
    public Long emptyState() {
      return 0L;
    }

    @Override
    public CommandHandler<Long> commandHandler() {
      return newCommandHandlerBuilder()
          .onCommand(
              Raise.class,
              (sum, raise) -> Effect().persist(sum + factor * raise.amount()).thenReply(sum))
          .build();
    }
  }

  @Test
  @DisplayName("replay fails if a handler computes a different state than in the previous release")
  void differs() {
    Evolution.of(new Sum(1)).record(recorded, new Raise(1), new Raise(41));
    Evolution.of(new Sum(1)).replay(recorded);
    assertThatThrownBy(() -> Evolution.of(new Sum(2)).replay(recorded))
        .hasMessageContaining("001-Raise.input leads to a different state")
        .hasMessageContaining("2 instead of 1");
  }

  @Test
  @DisplayName("more than 999 samples are replayed in the order in which they were recorded")
  void manySamples() {
    var sum = Evolution.of(new Sum(1));
    sum.record(recorded, LongStream.range(0, 1001).mapToObj(Raise::new).toArray(Raise[]::new));

    sum.replay(recorded);
  }

  @Test
  @DisplayName("replay fails if nothing was recorded")
  void nothingRecorded() {
    var sum = Evolution.of(new Sum(1));
    assertThatThrownBy(() -> sum.replay(recorded)).hasMessageContaining("Nothing was recorded");
  }

  @Test
  @DisplayName("recordings are never overwritten")
  void neverOverwritten() {
    var sum = Evolution.of(new Sum(1));
    sum.record(recorded, new Raise(1));
    assertThatThrownBy(() -> sum.record(recorded, new Raise(2)))
        .isInstanceOf(IllegalStateException.class);
  }

  @Test
  @DisplayName("if replay can't read a file, the error names that file")
  void unreadable() throws Exception {
    var sum = Evolution.of(new Sum(1));
    sum.recordMessages(recorded, new Raise(7));
    sum.record(recorded, new Raise(1));
    sum.replay(recorded);
    var garbage = new byte[] {1, 2, 3, 4, 0, 0};
    for (var file : List.of("001-Raise.message", "001-Raise.state")) {
      var bytes = Files.readAllBytes(recorded.resolve(file));
      Files.write(recorded.resolve(file), garbage);
      assertThatThrownBy(() -> sum.replay(recorded)).hasMessageContaining(file + " can't be read");
      Files.write(recorded.resolve(file), bytes);
    }
  }

  private static String normalizeWhitespace(String text) {
    return text.replaceAll("\\s+", " ");
  }

  @Test
  @DisplayName(
      "this test and Fees contain the Java examples of the pages on schema evolution and versions")
  void document() throws Exception {
    var tests =
        Files.readString(Path.of("src/test/java/io/pekkoraft/testkit/EvolutionTest.java"))
            + Files.readString(Path.of("src/test/java/io/pekkoraft/guide/Fees.java"));
    var examples =
        Pattern.compile("```java\n(.*?)```", Pattern.DOTALL)
            .matcher(
                Files.readString(Path.of("docs/journal/stored-data.md"))
                    + Files.readString(Path.of("docs/raft/versions.md")))
            .results()
            .map(example -> normalizeWhitespace(example.group(1)).strip())
            .toList();
    assertThat(examples)
        .isNotEmpty()
        .allSatisfy(example -> assertThat(normalizeWhitespace(tests)).contains(example));
  }

  /** Reminds of an order after a delay that depends on the version. */
  static final class Reminders extends StateMachine<Long> {
    private final int version;
    private final IntUnaryOperator hoursByVersion;

    Reminders(int version, IntUnaryOperator hoursByVersion) {
      this.version = version;
      this.hoursByVersion = hoursByVersion;
    }

    @Override
    public int version() {
      return version;
    }

    @Override
    public Long emptyState() {
      return 0L;
    }

    @Override
    public CommandHandler<Long> commandHandler() {
      return (context, state, command) ->
          Effect()
              .none()
              .thenCancelTimer("old one")
              .thenStartTimer(
                  "an order",
                  Duration.ofHours(hoursByVersion.applyAsInt(context.version())),
                  command)
              .thenReply(0L);
    }
  }

  @Test
  @DisplayName(
      "a release may change a timer's delay only for a higher version than the recorded one")
  void versionsAndTimers() {
    Evolution.of(new Reminders(2, version -> 24)).record(recorded, new Add(1));

    Evolution.of(new Reminders(3, version -> version == 2 ? 24 : 12)).replay(recorded);
    assertThatThrownBy(() -> Evolution.of(new Reminders(3, version -> 12)).replay(recorded))
        .hasMessageContainingAll("different timers", "PT12H", "PT24H");
    assertThatThrownBy(() -> Evolution.of(new Reminders(1, version -> 24)).replay(recorded))
        .hasMessageContaining("must never decrease");
  }
}
