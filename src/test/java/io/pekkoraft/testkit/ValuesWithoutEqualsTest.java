package io.pekkoraft.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.CborSerializable;
import io.pekkoraft.Command;
import io.pekkoraft.CommandHandler;
import io.pekkoraft.Query;
import io.pekkoraft.QueryHandler;
import io.pekkoraft.StateMachine;
import io.pekkoraft.internal.core.common.util.ContentEquality;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@SuppressWarnings("ArrayRecordComponent") // Applications write such records.
class ValuesWithoutEqualsTest {
  record Blob(byte[] bytes) implements CborSerializable {}

  record Put(byte[] bytes, boolean repeats) implements Command<Blob>, CborSerializable {}

  static final class Get implements Query<Blob>, CborSerializable {}

  static final class Blobs extends StateMachine<Blob> {
    @Override
    public Blob emptyState() {
      return new Blob(new byte[0]);
    }

    @Override
    public CommandHandler<Blob> commandHandler() {
      return newCommandHandlerBuilder()
          .onCommand(
              Put.class,
              (before, put) -> {
                var effect = Effect().persist(new Blob(put.bytes()));
                if (put.repeats()) {
                  effect =
                      effect.thenStartTimer("again", Duration.ZERO, new Put(put.bytes(), false));
                }
                return effect.thenReply(before);
              })
          .build();
    }

    @Override
    public QueryHandler<Blob> queryHandler() {
      return (state, _) -> state;
    }
  }

  @Test
  @DisplayName("the simulator accepts commands, results and states that contain a byte array")
  void byteArrays() {
    Simulation.of(Blobs::new)
        .seed(1)
        .linearizable()
        .run(cluster -> {
          cluster.replicate(new Put(new byte[] {1}, true), 3);
          var client = cluster.newClient();
          var put = client.propose(new Put(new byte[] {1}, false));
          cluster.await("the reply", () -> put.outcome() == Request.Outcome.DONE);
          var get = client.read(new Get());
          cluster.await("the result", () -> get.outcome() == Request.Outcome.DONE);
          cluster.awaitAgreement();

          assertThat(get.result().bytes()).containsExactly(1);
          assertThat(cluster.appliedBy(new Put(new byte[] {1}, true))).isEqualTo(3);
          assertThat(cluster.appliedBy(new Put(new byte[] {2}, true))).isZero();
        });
  }

  private static List<Object> containersOf(int content) {
    var bytes = new byte[] {(byte) content};
    return List.of(
        new Blob(bytes),
        new Blob[] {new Blob(bytes)},
        List.of(bytes),
        Set.of(bytes, "other"),
        Map.of("key", bytes),
        Map.of(new Blob(bytes), "value"),
        Optional.of(bytes),
        scala.Option.apply(bytes));
  }

  @Test
  @DisplayName("two values are equal exactly if their contents are")
  void contents() {
    var values = containersOf(1);
    for (var i = 0; i < values.size(); i++) {
      var copy = new ContentEquality.Key(containersOf(1).get(i));
      assertThat(new ContentEquality.Key(values.get(i))).isEqualTo(copy).hasSameHashCodeAs(copy);
      assertThat(ContentEquality.areEqual(values.get(i), containersOf(2).get(i))).isFalse();
    }
    assertThat(ContentEquality.areEqual(List.of(1, 2), List.of(2, 1))).isFalse();
  }
}
