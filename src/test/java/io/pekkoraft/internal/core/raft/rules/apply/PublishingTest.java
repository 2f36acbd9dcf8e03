package io.pekkoraft.internal.core.raft.rules.apply;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.CommandHandler;
import io.pekkoraft.Keys;
import io.pekkoraft.LogIndex;
import io.pekkoraft.QueryHandler;
import io.pekkoraft.RaftException.CommandFailed;
import io.pekkoraft.RaftException.SubscriptionFailed;
import io.pekkoraft.StateMachine;
import io.pekkoraft.Term;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.internal.core.common.settings.SessionLimits;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.raft.rules.apply.Applier.Outcome;
import io.pekkoraft.internal.core.raft.rules.apply.TextCodec.Text;
import io.pekkoraft.internal.core.raft.rules.log.EntryList;
import io.pekkoraft.internal.core.raft.rules.log.LogEntry;
import io.pekkoraft.internal.core.raft.rules.log.RaftLog;
import io.pekkoraft.internal.core.raft.rules.session.SessionEntry;
import io.pekkoraft.protocol.SerialNumber;
import io.pekkoraft.protocol.SessionId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Tests which of the values that commands publish an {@link Applier} adds to its {@link
 * NotificationBuffer}, and which values the buffer retains for subscribers.
 */
class PublishingTest {
  private static final Term TERM = Term.of(1);
  private static final SessionId SESSION = SessionId.of(1);

  private final TextCodec codec = new TextCodec();
  private final Peer peer = new Peer(false);

  private final class Peer {
    final RaftLog log = new RaftLog(LogPosition.ORIGIN, new EntryList());
    final Applier<String> applier;

    Peer(boolean changesStateInPlace) {
      applier = new Applier<>(new Machine(), codec, state -> changesStateInPlace);
      applier.limitNotificationsTo(1 << 20);
    }

    NotificationBuffer buffer() {
      return applier.runtime().notifications();
    }

    NotificationBuffer.Result read(long after) {
      return buffer().read(Keys.all(), LogIndex.of(after));
    }

    boolean isCompleteAfter(long index) {
      return read(index) instanceof NotificationBuffer.Page;
    }

    Optional<Outcome> apply(LogEntry entry) {
      var outcomes = new ArrayList<Outcome>();
      log.commitThrough(log.append(entry));
      applier.applyCommitted(log, done -> true, (index, it, outcome) -> outcomes.add(outcome));
      return outcomes.stream().findFirst();
    }

    Optional<Outcome> apply(String command) {
      return apply(LogEntry.command(TERM, codec.encode(new Text(command))));
    }

    List<String> values() {
      return buffer().buffered().stream()
          .flatMap(published -> published.select(Keys.all()).decode(String.class, codec).stream())
          .flatMap(notification -> notification.values().stream())
          .toList();
    }
  }

  /** Publishes the text of each command. Some texts add something to the effect. */
  private static final class Machine extends StateMachine<String> {
    @Override
    public String emptyState() {
      return "";
    }

    @Override
    public CommandHandler<String> commandHandler() {
      return (context, state, command) -> {
        var text = ((Text) command).text();
        var effect = Effect().persist(text).thenPublish(text);
        return switch (text) {
          case "silent" -> Effect().reply("");
          case "invalid value" -> effect.thenPublish(new Object()).thenReply("");
          case "invalid timer" ->
              effect.thenStartTimer("t", Duration.ZERO, new Text("unreadable")).thenReply("");
          case "timer and invalid value" ->
              effect
                  .thenStartTimer("t", Duration.ZERO, new Text("fired"))
                  .thenPublish(new Object())
                  .thenReply("");
          case "result without memory" -> effect.thenReply("huge");
          default -> effect.thenReply("");
        };
      };
    }

    @Override
    public QueryHandler<String> queryHandler() {
      return (state, query) -> state;
    }
  }

  private void openSession() {
    var limits = new SessionLimits(Duration.ofMinutes(1), 10, 10_000, 4);
    peer.apply(new SessionEntry.Open(SESSION, limits).toLogEntry(TERM));
  }

  private LogEntry inSession(String command) {
    var number = new SerialNumber(SESSION, 1, 1);
    return new SessionEntry.Command(number, codec.encode(new Text(command))).toLogEntry(TERM);
  }

  @Test
  @DisplayName("a command that its session sends twice publishes once")
  void duplicate() {
    openSession();
    peer.apply(inSession("a"));
    peer.apply(inSession("a"));
    assertThat(peer.values()).containsExactly("a");
  }

  @Test
  @DisplayName(
      "an effect that 0.3.0 has refused publishes nothing, starts no timer and keeps the state")
  void refused() {
    peer.apply(new LogEntry(TERM, LogEntry.Kind.LEGACY_NO_OP, Bytes.EMPTY));
    for (var command : List.of("invalid value", "invalid timer", "timer and invalid value")) {
      assertThat(peer.apply(command).orElseThrow().failure()).isInstanceOf(CommandFailed.class);
    }
    assertThat(peer.values()).isEmpty();
    assertThat(peer.applier.runtime().timers().size()).isZero();
    assertThat(peer.applier.runtime().lastPublished()).isEqualTo(LogIndex.ZERO);
    assertThat(peer.applier.machineState()).isEqualTo("");
  }

  @Test
  @DisplayName("a command takes effect although its values are unserializable or too large")
  void lost() {
    assertThat(peer.apply("timer and invalid value").orElseThrow().failure()).isNull();

    assertThat(peer.applier.machineState()).isEqualTo("timer and invalid value");
    assertThat(peer.applier.runtime().timers().size()).isEqualTo(1);
    assertThat(peer.applier.runtime().lastPublished()).isEqualTo(LogIndex.of(1));
    assertThat(peer.isCompleteAfter(0)).isFalse();
    assertThat(peer.buffer().lastLoss().orElseThrow().problem()).contains("java.lang.Object");

    assertThat(peer.apply("x".repeat(SerializedNotification.MAX_BYTES)).orElseThrow().failure())
        .isNull();
    assertThat(peer.buffer().lastLoss().orElseThrow().problem()).contains("the limit is 524288");
  }

  @Test
  @DisplayName("an entry that fails on this peer after its handler has returned publishes nothing")
  void notApplied() {
    openSession();
    assertThat(peer.apply(inSession("result without memory"))).isEmpty();
    assertThat(peer.values()).isEmpty();
  }

  @Test
  @DisplayName("if a command with an invalid value can't be undone, its values count as a gap")
  void changedInPlace() {
    var mutable = new Peer(true);
    mutable.apply(new LogEntry(TERM, LogEntry.Kind.LEGACY_NO_OP, Bytes.EMPTY));
    assertThat(mutable.apply("invalid value").orElseThrow().failure()).isNull();
    assertThat(mutable.isCompleteAfter(0)).isFalse();
    assertThat(mutable.isCompleteAfter(2)).isTrue();
  }

  @Test
  @DisplayName("a full buffer discards its oldest values, and knows the last index that it lacks")
  void full() {
    peer.applier.limitNotificationsTo(2 * (64 + "=a".length()));
    List.of("a", "silent", "b", "c").forEach(peer::apply);

    assertThat(peer.values()).containsExactly("b", "c");
    assertThat(peer.isCompleteAfter(0)).isFalse();
    assertThat(peer.isCompleteAfter(1)).isTrue();
  }

  @Test
  @DisplayName("a snapshot brings the values of the commands that the peer passes over")
  void snapshot() {
    var follower = new Peer(false);
    follower.apply("a");
    List.of("a", "silent").forEach(peer::apply);

    follower.applier.restore(peer.applier.captureState(UnaryOperator.identity()));
    assertThat(follower.values()).containsExactly("a");

    List.of("b", "silent").forEach(peer::apply);
    follower.applier.restore(peer.applier.captureState(UnaryOperator.identity()));
    assertThat(follower.values()).containsExactly("a", "b");
    assertThat(follower.isCompleteAfter(0)).isTrue();
  }

  @Test
  @DisplayName("a page fits into a frame, and has at least one notification")
  void page() {
    var large = "x".repeat(SerializedNotification.MAX_BYTES - 64 - "=".length());
    List.of(large, "a").forEach(peer::apply);

    assertThat(((NotificationBuffer.Page) peer.read(0)).notifications()).hasSize(1);
    assertThat(((NotificationBuffer.Page) peer.read(1)).notifications()).hasSize(1);
  }

  @Test
  @DisplayName("a value that can't be deserialized fails a subscriber to any type")
  void unreadable() {
    var published = new SerializedNotification(LogIndex.of(7), List.of(codec.encode("unreadable")));
    assertThatThrownBy(() -> published.decode(Long.class, codec))
        .isInstanceOf(SubscriptionFailed.class)
        .hasMessageContaining("index 7");
  }
}
