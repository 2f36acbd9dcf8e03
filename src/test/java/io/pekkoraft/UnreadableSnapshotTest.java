package io.pekkoraft;

import static io.pekkoraft.Futures.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.RaftException.ChangeRefused;
import io.pekkoraft.javadsl.RaftGroup;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class UnreadableSnapshotTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  private final ActorTestKit kit =
      ActorTestKit.create(
          ConfigFactory.parseString("pekko-raft.client.timeout = 30s")
              .withFallback(ConfigFactory.load()));

  @AfterAll
  void shutdown() {
    kit.shutdownTestKit();
  }

  record Square(String file, int rank) {}

  /** Jackson can write a map whose keys are records, but not read it. */
  record Board(Map<Square, String> pieces) implements CborSerializable {}

  record PlacePawn(String file, int rank) implements Command<Integer>, CborSerializable {}

  record CountPieces() implements Query<Integer>, CborSerializable {}

  private static final class Chess extends StateMachine<Board> {
    @Override
    public Board emptyState() {
      return new Board(Map.of());
    }

    @Override
    public CommandHandler<Board> commandHandler() {
      return newCommandHandlerBuilder()
          .onCommand(
              PlacePawn.class,
              (board, place) -> {
                var next = new HashMap<>(board.pieces());
                next.put(new Square(place.file(), place.rank()), "pawn");
                return Effect().persist(new Board(next)).thenReply(next.size());
              })
          .build();
    }

    @Override
    public QueryHandler<Board> queryHandler() {
      return (board, count) -> board.pieces().size();
    }
  }

  @Test
  @DisplayName(
      "a snapshot that can't be read back is refused, and after a restart the log is complete")
  void logIsKept() throws Exception {
    var group = RaftGroup.spawn(kit.system(), "chess", PeerId.setOf("p1"), Chess::new);
    await(group.propose(new PlacePawn("a", 2)));
    await(group.propose(new PlacePawn("b", 2)));

    var peer = PeerId.of("p1");
    assertThatThrownBy(() -> await(group.admin().takeSnapshot(peer, TIMEOUT)))
        .hasCauseInstanceOf(ChangeRefused.class)
        .hasMessageContaining("can't be read back")
        .hasMessageContaining("Key deserializer");

    await(group.admin().restartPeer(peer));
    assertThat(await(group.read(new CountPieces()))).isEqualTo(2);
  }
}
