package io.pekkoraft.internal.core.raft.rules.apply;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.CommandHandler;
import io.pekkoraft.LogIndex;
import io.pekkoraft.QueryHandler;
import io.pekkoraft.RaftException.CommandFailed;
import io.pekkoraft.StateMachine;
import io.pekkoraft.Term;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.internal.core.raft.rules.apply.TextCodec.Text;
import io.pekkoraft.internal.core.raft.rules.log.EntryBatch;
import io.pekkoraft.internal.core.raft.rules.log.EntryList;
import io.pekkoraft.internal.core.raft.rules.log.LogEntry;
import io.pekkoraft.internal.core.raft.rules.log.RaftLog;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class ApplierTest {
  /** The index and the outcome of each applied entry, such as {@code 2:no overflow}. */
  private final List<String> applied = new ArrayList<>();

  private boolean overflows = true;
  private final Applier<String> applier =
      new Applier<>(new RecordingStateMachine(), new TextCodec());

  /**
   * Appends each command to the state as command, index and term, such as {@code a1@1}. Some
   * commands fail instead.
   */
  private final class RecordingStateMachine extends StateMachine<String> {
    @Override
    public String emptyState() {
      return "";
    }

    @Override
    public CommandHandler<String> commandHandler() {
      return (context, state, command) ->
          switch (((Text) command).text()) {
            case "throw" -> throw new UnsupportedOperationException("on purpose");
            case "io" -> throw new UncheckedIOException(new IOException("bad sector"));
            case "assert" -> throw new AssertionError("on purpose");
            case "null" -> null;
            case "overflow" -> {
              if (overflows) {
                throw new StackOverflowError();
              }
              yield Effect().persist(state + "overflow ").thenReply("no overflow");
            }
            default -> {
              var next = state + command + context.index() + "@" + context.term() + " ";
              yield Effect().persist(next).thenReply(next);
            }
          };
    }

    @Override
    public QueryHandler<String> queryHandler() {
      return (state, query) ->
          switch (((Text) query).text()) {
            case "throw" -> throw new UnsupportedOperationException("on purpose");
            case "null" -> null;
            default -> state;
          };
    }
  }

  private static RaftLog log(long committed, LogEntry... entries) {
    var log = new RaftLog(LogPosition.ORIGIN, EntryList.of(List.of(entries)));
    log.commitThrough(LogIndex.of(committed));
    return log;
  }

  private static LogEntry command(String text) {
    return LogEntry.command(Term.of(1), new TextCodec().encode(new Text(text)));
  }

  private boolean applyAll(RaftLog log) {
    return applyAtMost(log, Integer.MAX_VALUE);
  }

  /** Applies up to {@code limit} committed entries, and returns whether more can be applied. */
  private boolean applyAtMost(RaftLog log, int limit) {
    return applier.applyCommitted(
        log,
        done -> done < limit,
        (index, entry, outcome) ->
            applied.add(
                index + ":" + (outcome.failure() == null ? outcome.result() : outcome.failure())));
  }

  @Test
  @DisplayName("a command that the leader has read back is applied without a second decoding")
  void decodedByLeader() {
    applier.decoded().add(LogIndex.of(2), new Text("kept"));

    applyAll(log(3, command("a"), command("b"), command("c")));

    assertThat(applier.answer(new Text("state"))).isEqualTo("a1@1 kept2@1 c3@1 ");
  }

  @Test
  @DisplayName("committed entries are applied in order, each once")
  void inOrder() {
    var log = log(2, command("a"), command("b"), command("c"));
    assertThat(applyAll(log)).isFalse();
    assertThat(applyAll(log)).isFalse();
    assertThat(applied).containsExactly("1:a1@1 ", "2:a1@1 b2@1 ");

    log.commitThrough(LogIndex.of(3));
    applyAll(log);
    assertThat(applier.lastApplied()).isEqualTo(LogIndex.of(3));
    assertThat(applier.answer(new Text("state"))).isEqualTo("a1@1 b2@1 c3@1 ");
  }

  @Test
  @DisplayName(
      "a call applies entries up to its limit, and returns whether committed entries remain")
  void limit() {
    var log = log(3, command("a"), command("b"), command("c"));

    assertThat(applyAtMost(log, 2)).isTrue();
    assertThat(applier.lastApplied()).isEqualTo(LogIndex.of(2));
    assertThat(applyAtMost(log, 2)).isFalse();
  }

  @Test
  @DisplayName("a no-op only advances the applied index")
  void noOp() {
    applyAll(log(2, command("a"), LogEntry.noOp(Term.of(2))));
    assertThat(applied).containsExactly("1:a1@1 ", "2:null");
    assertThat(applier.lastApplied()).isEqualTo(LogIndex.of(2));
  }

  @Test
  @DisplayName("a failed command leaves the state unchanged, and later commands are applied")
  void failingHandler() {
    applyAll(
        log(5, command("a"), command("throw"), command("null"), command("assert"), command("b")));

    assertThat(applied.get(1)).contains("CommandFailed").contains("on purpose");
    assertThat(applied.get(2)).contains("CommandFailed").contains("must not return null");
    assertThat(applied.get(3)).contains("CommandFailed").contains("AssertionError");
    assertThat(applied.get(4)).isEqualTo("5:a1@1 b5@1 ");
  }

  @Test
  @DisplayName("applying stops at a command that can't be deserialized")
  void unreadable() {
    var log = log(3, command("a"), command("unreadable"), command("b"));

    assertThat(applyAll(log)).isFalse();
    assertThat(applier.lastApplied()).isEqualTo(LogIndex.of(1));
    assertThat(applier.failedEntry())
        .hasValueSatisfying(failed -> {
          assertThat(failed.index()).isEqualTo(LogIndex.of(2));
          assertThat(failed.reason()).contains("can't be deserialized").contains("no such class");
        });
  }

  @Test
  @DisplayName(
      "applying stops at a command that overflows the stack, and the next call retries the command")
  void overflow() {
    var log = log(3, command("a"), command("overflow"), command("b"));
    applyAll(log);
    assertThat(applier.failedEntry().orElseThrow().reason()).contains("StackOverflowError");
    assertThat(applier.failedEntry().orElseThrow().mayHaveChanged())
        .as("the error may have interrupted a change of a state that is modified in place")
        .isTrue();
    assertThat(applier.answer(new Text("state"))).isEqualTo("a1@1 ");

    overflows = false;
    applyAll(log);
    assertThat(applier.failedEntry()).isEmpty();
    assertThat(applied).containsExactly("1:a1@1 ", "2:no overflow", "3:a1@1 overflow b3@1 ");
  }

  @Test
  @DisplayName("a command that a committed SKIP entry names is not applied")
  void skipped() {
    var skip = LogEntry.skip(Term.of(1), LogIndex.of(2));
    applyAll(log(4, command("a"), command("overflow"), command("b"), skip));

    assertThat(applied.get(1)).contains("CommandFailed").contains("skip");
    assertThat(applier.answer(new Text("state"))).isEqualTo("a1@1 b3@1 ");
    assertThat(applier.lastApplied()).isEqualTo(LogIndex.of(4));
  }

  @Test
  @DisplayName("applying stops before a command while an uncommitted SKIP entry names it")
  void skipNotCommitted() {
    overflows = false;
    var skip = LogEntry.skip(Term.of(1), LogIndex.of(1));
    var log = log(1, command("overflow"), skip);
    assertThat(applyAll(log)).isFalse();
    assertThat(applier.lastApplied()).isEqualTo(LogIndex.ZERO);

    // Replaces the uncommitted skip entry.
    log.append(
        new LogPosition(Term.of(1), LogIndex.of(1)), EntryBatch.of(LogEntry.noOp(Term.of(2))));
    applyAll(log);
    assertThat(applied).containsExactly("1:no overflow");
  }

  @Test
  @DisplayName("a query whose handler throws or returns null fails, and later ones are answered")
  void queries() {
    applyAll(log(1, command("a")));

    assertThatThrownBy(() -> applier.answer(new Text("throw"))).isInstanceOf(CommandFailed.class);
    assertThatThrownBy(() -> applier.answer(new Text("null"))).isInstanceOf(CommandFailed.class);
    assertThat(applier.answer(new Text("state"))).isEqualTo("a1@1 ");
  }

  @Test
  @DisplayName("an I/O error is not a command's result, and may have left a change half done")
  void ioError() {
    applyAll(log(3, command("a"), command("io"), command("b")));

    assertThat(applied).containsExactly("1:a1@1 ");
    assertThat(applier.failedEntry().orElseThrow().reason()).contains("bad sector");
    assertThat(applier.failedEntry().orElseThrow().mayHaveChanged()).isTrue();
  }

  @Test
  @DisplayName(
      "commands and a loaded snapshot count as a change, but entries without an effect do not")
  void lastChanged() {
    var term = Term.of(1);
    applyAll(log(4, command("a"), command("b"), LogEntry.noOp(term), LogEntry.clock(term)));

    assertThat(applier.lastChanged()).isEqualTo(LogIndex.of(2));

    applier.restore(applier.captureState(state -> state));

    assertThat(applier.lastChanged()).isEqualTo(LogIndex.of(4));
  }

  @Test
  @DisplayName("the time that passes while a timer is pending does not count as a change")
  void lastChangedWithTimer() {
    var withTimer =
        new Applier<>(
            new StateMachine<String>() {
              @Override
              public String emptyState() {
                return "";
              }

              @Override
              public CommandHandler<String> commandHandler() {
                return (context, state, command) ->
                    Effect().none().thenStartTimer("t", Duration.ofDays(30), command).thenReply("");
              }

              @Override
              public QueryHandler<String> queryHandler() {
                return (state, query) -> state;
              }
            },
            new TextCodec());

    withTimer.applyCommitted(
        log(2, command("a"), LogEntry.clock(Term.of(1))),
        done -> true,
        (index, entry, outcome) -> {});

    assertThat(withTimer.runtime().timers().size()).isEqualTo(1);
    assertThat(withTimer.lastChanged()).isEqualTo(LogIndex.of(1));
  }
}
