package io.pekkoraft.internal.core.raft.role;

import io.pekkoraft.CommandHandler;
import io.pekkoraft.QueryHandler;
import io.pekkoraft.SnapshotFormat;
import io.pekkoraft.StateMachine;
import io.pekkoraft.internal.core.raft.rules.apply.TextCodec.Text;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;

/**
 * A state machine for tests. Its state is the texts of all commands, joined with commas; a query
 * returns the state.
 *
 * <p>Three texts make the command handler and the query handler fail: "!" throws an exception,
 * "overflow" throws a {@code StackOverflowError}, and "null" returns null. The command "later" also
 * starts a timer of an hour, and "later:x" starts one with the command "x".
 */
final class Concatenation extends StateMachine<String> {
  @Override
  public String emptyState() {
    return "";
  }

  @Override
  public CommandHandler<String> commandHandler() {
    return (context, state, command) -> {
      var text = ((Text) command).text();
      throwIfRequested(text);
      if (text.equals("null")) {
        return null;
      }
      var next = state.isEmpty() ? text : state + "," + text;
      var effect = Effect().persist(next);
      var due = new Text(text.startsWith("later:") ? text.substring("later:".length()) : "due");
      return text.equals("later") || text.startsWith("later:")
          ? effect.thenStartTimer(text, Duration.ofHours(1), due).thenReply(next)
          : effect.thenReply(next);
    };
  }

  @Override
  public QueryHandler<String> queryHandler() {
    return (state, query) -> {
      var text = ((Text) query).text();
      throwIfRequested(text);
      return text.equals("null") ? null : state;
    };
  }

  private static void throwIfRequested(String text) {
    if (text.equals("!")) {
      throw new UnsupportedOperationException("on purpose");
    }
    if (text.equals("overflow")) {
      throw new StackOverflowError("on purpose");
    }
  }

  /**
   * Writes a state as UTF-8. A state that ends with "unfreezable" can't be frozen, and the state
   * "mutable" is frozen by copying it.
   */
  static final class Format implements SnapshotFormat<String> {
    @Override
    public String freeze(String state) {
      if (state.endsWith("unfreezable")) {
        throw new UnsupportedOperationException("on purpose");
      }
      return state.equals("mutable") ? new String(state) : state;
    }

    @Override
    public void write(String state, OutputStream out) throws IOException {
      out.write(state.getBytes(StandardCharsets.UTF_8));
    }

    @Override
    public String read(InputStream in) throws IOException {
      return new String(in.readAllBytes(), StandardCharsets.UTF_8);
    }
  }
}
