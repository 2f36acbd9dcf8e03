package io.pekkoraft.internal.sharding;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.CborSerializable;
import io.pekkoraft.RaftException.CommandRefused;
import io.pekkoraft.internal.sharding.Account.Balance;
import io.pekkoraft.internal.sharding.Account.Changed;
import io.pekkoraft.internal.sharding.Account.UnserializableEvent;
import io.pekkoraft.internal.sharding.GroupCommand.Persist;
import io.pekkoraft.internal.sharding.GroupCommand.Replace;
import io.pekkoraft.internal.sharding.GroupCommand.Write;
import io.pekkoraft.internal.sharding.GroupResult.EntityLoaded;
import io.pekkoraft.internal.util.ApplicationCode.ApplicationFailure;
import io.pekkoraft.sharding.EntityVersion;
import io.pekkoraft.sharding.EntityVersion.WriterEpoch;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.serialization.SerializationExtension;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class EntityWriterTest {
  private static final WriterEpoch EPOCH = new WriterEpoch(1);
  private static final Changed EVENT = new Changed(1, 0);
  private static final int MAX_COMMAND_BYTES = 100_000;

  private final ActorTestKit kit = ActorTestKit.create(ConfigFactory.load("in-memory.conf"));
  private final PayloadCodec payloadCodec =
      new PayloadCodec(SerializationExtension.get(kit.system()));
  private EntityWriter writer;

  record Text(String text) implements CborSerializable {
    static Text ofSize(int size) {
      return new Text("x".repeat(size));
    }
  }

  @AfterAll
  void shutdown() {
    kit.shutdownTestKit();
  }

  @BeforeEach
  void setUp() {
    writer = new EntityWriter("a", payloadCodec, MAX_COMMAND_BYTES);
    writer.reset(new EntityLoaded(EntityVersion.NONE, new byte[0], List.of(), ""));
  }

  private Write write(Object event, Object after) {
    return write(event, new Balance(0, 0), after);
  }

  private Write write(Object event, Object before, Object after) {
    return writer.write(EntityVersion.NONE, EPOCH, List.of(event), before, after);
  }

  @Test
  @DisplayName("a small state is written instead of the events")
  void writesSmallStateInsteadOfEvents() {
    var write = (Replace) write(EVENT, new Balance(1, 1));
    assertThat(payloadCodec.decode(write.state())).isEqualTo(new Balance(1, 1));
    assertThat(write.events()).isEmpty();
  }

  @Test
  @DisplayName(
      "a large state is written once the events since the last written state add up to its size")
  void writesLargeStateOnceEventsReachItsSize() {
    var state = Text.ofSize(2_000);
    var eventBytes = 0;
    Write write;
    while ((write = write(EVENT, state)) instanceof Persist persist) {
      assertThat(payloadCodec.decode(persist.events().get(0))).isEqualTo(EVENT);
      eventBytes += persist.events().get(0).length;
    }
    assertThat(payloadCodec.decode(((Replace) write).state())).isEqualTo(state);
    assertThat(eventBytes).isBetween(2_000, 3_000);
    assertThat(write(EVENT, state)).isInstanceOf(Persist.class);
  }

  @Test
  @DisplayName(
      "a large state is written at once if the events that were loaded already exceed its size")
  void countsLoadedEvents() {
    var events = List.of(new byte[3_000]);
    writer.reset(new EntityLoaded(EntityVersion.NONE, new byte[0], events, ""));
    assertThat(write(EVENT, Text.ofSize(2_000))).isInstanceOf(Replace.class);
  }

  @Test
  @DisplayName("a very large state is serialized only for a few of the commands")
  void rarelySerializesVeryLargeState() {
    var state = Text.ofSize(10 * EntityWriter.BYTES_PER_COMMAND);
    write(EVENT, state);
    // The size of the state uses up the serialization budget of the next 10 commands.
    for (var i = 0; i < 10; i++) {
      assertThat(write(EVENT, new UnserializableEvent()))
          .as("the state is not serialized")
          .isInstanceOf(Persist.class);
    }
    assertThatThrownBy(() -> write(EVENT, new UnserializableEvent()))
        .isInstanceOf(ApplicationFailure.class);
  }

  @Test
  @DisplayName("a state that can't be serialized is refused")
  void refusesUnserializableState() {
    assertThatThrownBy(() -> write(EVENT, new UnserializableEvent()))
        .isInstanceOf(ApplicationFailure.class);
  }

  @Test
  @DisplayName("an event that can't be serialized is refused, even while only states are written")
  void refusesUnserializableEvent() {
    // The second attempt shows that the check is not skipped after a failure.
    for (var attempt = 1; attempt <= 2; attempt++) {
      assertThatThrownBy(() -> write(new UnserializableEvent(), new Balance(1, 1)))
          .isInstanceOf(ApplicationFailure.class);
    }
  }

  @Test
  @DisplayName(
      "if a state exceeds max-command-size, only commands that make it smaller are accepted")
  void oversizedStateMayOnlyShrink() {
    var state = Text.ofSize(MAX_COMMAND_BYTES);
    for (var growth : List.of(0, 1)) {
      assertThatThrownBy(() -> write(EVENT, state, Text.ofSize(MAX_COMMAND_BYTES + growth)))
          .isInstanceOf(CommandRefused.class)
          .hasMessageContainingAll("entity a", "max-command-size");
    }
    assertThat(write(EVENT, state, Text.ofSize(MAX_COMMAND_BYTES - 1))).isInstanceOf(Persist.class);
    var events = List.of(new byte[MAX_COMMAND_BYTES]);
    writer.reset(new EntityLoaded(EntityVersion.NONE, new byte[0], events, ""));
    assertThat(write(EVENT, state, Text.ofSize(MAX_COMMAND_BYTES / 2))).isInstanceOf(Replace.class);
  }

  @Test
  @DisplayName("the largest state that is accepted fits into a command")
  void largestStateFitsIntoCommand() {
    var maxCommandBytes = 1000;
    // Each "ä" takes two bytes in UTF-8, so the id has more bytes than characters.
    writer = new EntityWriter("ä".repeat(100), payloadCodec, maxCommandBytes);
    var events = List.of(new byte[maxCommandBytes]);
    writer.reset(new EntityLoaded(EntityVersion.NONE, new byte[0], events, ""));
    var largest =
        IntStream.iterate(maxCommandBytes, size -> size - 1)
            .mapToObj(size -> writeUnlessRefused(Text.ofSize(size)))
            .flatMap(Optional::stream)
            .findFirst()
            .orElseThrow();
    assertThat(largest).isInstanceOf(Replace.class);
    assertThat(payloadCodec.encode(largest)).hasSizeBetween(maxCommandBytes - 20, maxCommandBytes);
  }

  private Optional<Write> writeUnlessRefused(Text state) {
    try {
      return Optional.of(write(EVENT, state, state));
    } catch (CommandRefused tooLarge) {
      return Optional.empty();
    }
  }
}
