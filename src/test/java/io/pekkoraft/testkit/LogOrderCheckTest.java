package io.pekkoraft.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.Command;
import io.pekkoraft.CommandContext;
import io.pekkoraft.CommandHandler;
import io.pekkoraft.LogIndex;
import io.pekkoraft.Query;
import io.pekkoraft.QueryHandler;
import io.pekkoraft.StateMachine;
import io.pekkoraft.Term;
import io.pekkoraft.internal.core.raft.rules.time.TimerEntry;
import io.pekkoraft.testkit.linearizability.History;
import io.pekkoraft.testkit.linearizability.Linearizability;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Tests the check that {@link Simulation#linearizable()} enables, using handwritten histories. The
 * state machine is a lock that returns the log index of the acquiring command as its token.
 */
class LogOrderCheckTest {
  private static final long REFUSED = 0;
  private static final Acquire ACQUIRE = new Acquire();

  private final ReplayedLog log = new ReplayedLog(new Lock());
  private final History history = new History();

  record Acquire() implements Command<Long> {}

  record Expire() implements Command<Long> {}

  record Token() implements Query<Long> {}

  private static final class Lock extends StateMachine<Long> {
    @Override
    public Long emptyState() {
      return 0L;
    }

    @Override
    public CommandHandler<Long> commandHandler() {
      return (context, token, command) -> {
        if (command instanceof Expire) {
          return Effect().persist(0L).thenReply(0L);
        }
        var index = context.index().value();
        return token != 0
            ? Effect().reply(REFUSED)
            : Effect()
                .persist(index)
                .thenStartTimer("ttl", Duration.ofSeconds(1), new Expire())
                .thenReply(index);
      };
    }

    @Override
    public QueryHandler<Long> queryHandler() {
      return (token, query) -> token;
    }
  }

  private void applied(long index, Command<?> command) {
    var context = CommandContext.of(LogIndex.of(index), Term.of(1));
    var timer =
        Optional.of(new TimerEntry("ttl", LogIndex.ZERO)).filter(it -> command instanceof Expire);
    var effect = new Lock().commandHandler().handle(context, 0L, command);
    log.apply(new AppliedCommand(context, command, timer, Optional.of(effect)), history.position());
  }

  private void acquires(long index, long result) {
    var call = history.called("client", ACQUIRE);
    applied(index, ACQUIRE);
    call.returned(result);
  }

  private void check() {
    new LogOrderCheck(log, request -> "all").requireLinearizable(history);
  }

  private void assertViolation(String message) {
    assertThatThrownBy(this::check).hasMessageContainingAll("Not linearizable", message);
  }

  @Test
  @DisplayName("a correct lock passes, also with equal commands that overlap and unknown outcomes")
  void correct() {
    var winner = history.called("a", ACQUIRE);
    var loser = history.called("b", ACQUIRE);
    var read = history.called("c", new Token());
    applied(3, ACQUIRE);
    applied(4, ACQUIRE);
    loser.returned(REFUSED);
    winner.returned(3L);
    read.returned(0L);
    applied(6, new Expire());
    history.called("a", ACQUIRE).unknown();
    applied(8, ACQUIRE);
    history.called("c", new Token()).returned(8L);
    check();
  }

  @Test
  @DisplayName("a lock that is granted twice fails")
  void grantedTwice() {
    acquires(3, 3);
    acquires(4, 4);
    assertViolation("Acquire[] at index 4 -> 0");
  }

  @Test
  @DisplayName("an acknowledgement fails if the command took effect before its call, or never")
  void oldReply() {
    acquires(3, 3);
    history.called("b", ACQUIRE).returned(3L);
    assertViolation("did not take effect");
  }

  @Test
  @DisplayName("a command that took effect twice fails")
  void appliedTwice() {
    acquires(3, 3);
    applied(4, ACQUIRE);
    history.called("a", ACQUIRE).unknown();
    assertViolation("more often than it was proposed");
  }

  @Test
  @DisplayName("a read that misses an acknowledged command fails")
  void staleRead() {
    acquires(3, 3);
    history.called("c", new Token()).returned(0L);
    applied(4, new Expire());
    assertViolation("from index 3 to 3");
  }

  @Test
  @DisplayName("a read that is older than an earlier read fails, even while the command is pending")
  void readsGoBack() {
    history.called("a", ACQUIRE);
    applied(3, ACQUIRE);
    history.called("b", new Token()).returned(3L);
    history.called("c", new Token()).returned(0L);
    assertViolation("from index 3 to 3");
  }

  @Test
  @DisplayName("the search without a log says that it can't judge a handler that uses its context")
  void hint() {
    acquires(3, 3);
    assertThat(Linearizability.of(new Lock()).check(history).toString())
        .contains("uses its context or timers");
  }
}
