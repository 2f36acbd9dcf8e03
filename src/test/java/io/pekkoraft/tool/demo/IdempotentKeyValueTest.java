package io.pekkoraft.tool.demo;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.CommandContext;
import io.pekkoraft.LogIndex;
import io.pekkoraft.Term;
import io.pekkoraft.tool.demo.IdempotentKeyValue.State;
import io.pekkoraft.tool.demo.KeyValue.Created;
import io.pekkoraft.tool.demo.KeyValue.IdempotentWrite;
import io.pekkoraft.tool.demo.KeyValue.KeyReused;
import io.pekkoraft.tool.demo.KeyValue.Missing;
import io.pekkoraft.tool.demo.KeyValue.PreconditionFailed;
import io.pekkoraft.tool.demo.KeyValue.Put;
import io.pekkoraft.tool.demo.KeyValue.Remove;
import io.pekkoraft.tool.demo.KeyValue.Removed;
import io.pekkoraft.tool.demo.KeyValue.Replaced;
import io.pekkoraft.tool.demo.KeyValue.Write;
import io.pekkoraft.tool.demo.KeyValueRoute.RequestFingerprint;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.List;
import java.util.OptionalLong;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.SerializationTestKit;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class IdempotentKeyValueTest {
  private final IdempotentKeyValue machine = new IdempotentKeyValue();
  private State state = machine.emptyState();

  private Object apply(long index, Write command) {
    var context = new CommandContext(LogIndex.of(index), Term.of(1));
    var effect = machine.commandHandler().handle(context, state, command);
    state = effect.newState().orElse(state);
    return effect.result();
  }

  private static Put put(String key, String value) {
    return new Put(key, value.getBytes(UTF_8), List.of());
  }

  private static IdempotentWrite idempotentWrite(String idempotencyKey, Write command) {
    return new IdempotentWrite(idempotencyKey, RequestFingerprint.of(command), command);
  }

  @Test
  @DisplayName(
      "a write with a cached idempotency key is not executed again, but a write without an"
          + " idempotency key is executed every time")
  void executesOnce() {
    assertThat(apply(1, idempotentWrite("a", put("k", "1")))).isEqualTo(new Created(1));
    assertThat(apply(2, idempotentWrite("a", put("k", "1")))).isEqualTo(new Created(1));
    assertThat(apply(3, idempotentWrite("a", put("k", "2")))).isEqualTo(new KeyReused());
    assertThat(apply(4, put("k", "2"))).isEqualTo(new Replaced(4));
    assertThat(apply(5, put("k", "2"))).isEqualTo(new Replaced(5));
  }

  @Test
  @DisplayName("a write that is answered from the cache does not change the state")
  void cacheHitKeepsState() {
    apply(1, idempotentWrite("a", put("k", "1")));
    var before = state;
    apply(2, idempotentWrite("a", put("k", "1")));
    assertThat(state).isSameAs(before);
  }

  @Test
  @DisplayName("the number of cached results is limited, and the oldest is removed first")
  void evictsOldestResult() {
    for (var index = 1; index <= IdempotencyCache.CAPACITY + 1; index++) {
      apply(index, idempotentWrite("key-" + index, put("k", "v")));
    }
    assertThat(state.results().resultsByKey()).hasSize(IdempotencyCache.CAPACITY);
    assertThat(state.results().keysByIndex()).hasSize(IdempotencyCache.CAPACITY);
    assertThat(state.results().get("key-1")).isEmpty();
    assertThat(state.results().get("key-2")).isPresent();
  }

  @Test
  @DisplayName("§7 a snapshot contains the cached results")
  void snapshots() throws IOException {
    apply(1, idempotentWrite("a", put("k", "1")));
    apply(2, idempotentWrite("b", put("k", "2")));
    apply(
        3, idempotentWrite("c", new Remove("k", List.of(new VersionCondition.OneOf(List.of(9L))))));
    apply(4, idempotentWrite("d", new Remove("k", List.of())));
    apply(5, idempotentWrite("e", new Remove("k", List.of())));
    apply(
        6,
        idempotentWrite("f", new Put("k", new byte[0], List.of(new VersionCondition.Present()))));
    var format = machine.snapshotFormat(null);
    var out = new ByteArrayOutputStream();
    format.write(state, out);
    var read = format.read(new ByteArrayInputStream(out.toByteArray()));
    assertThat(read.results()).isEqualTo(state.results());
    assertThat(
            read.results().resultsByKey().values().stream()
                .map(IdempotencyCache.CachedResult::result))
        .containsExactly(
            new Created(1),
            new Replaced(2),
            new PreconditionFailed(OptionalLong.of(2)),
            new Removed(),
            new Missing(),
            new PreconditionFailed(OptionalLong.empty()));
  }

  @Test
  @DisplayName("a truncated snapshot is rejected with an IOException")
  void rejectsTruncatedSnapshot() throws IOException {
    apply(1, idempotentWrite("a", put("k", "1")));
    var format = machine.snapshotFormat(null);
    var out = new ByteArrayOutputStream();
    format.write(state, out);
    var truncated = new ByteArrayInputStream(out.toByteArray(), 0, out.size() - 1);
    assertThatThrownBy(() -> format.read(truncated)).isInstanceOf(IOException.class);
  }

  @Test
  @DisplayName("a write with an idempotency key and its results can be serialized")
  void serializes() {
    var kit = ActorTestKit.create("once", ConfigFactory.load("in-memory.conf"));
    try {
      var serialization = new SerializationTestKit(kit.system());
      serialization.verifySerialization(
          idempotentWrite("a", new Remove("k", List.of(new VersionCondition.Present()))), true);
      var read = serialization.verifySerialization(idempotentWrite("a", put("k", "1")), false);
      assertThat(((Put) read.command()).value()).containsExactly('1');
      serialization.verifySerialization(new KeyReused(), true);
    } finally {
      kit.shutdownTestKit();
    }
  }
}
