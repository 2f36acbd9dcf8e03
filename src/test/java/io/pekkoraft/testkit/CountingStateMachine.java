package io.pekkoraft.testkit;

import io.pekkoraft.CborSerializable;
import io.pekkoraft.Command;
import io.pekkoraft.CommandHandler;
import io.pekkoraft.Query;
import io.pekkoraft.QueryHandler;
import io.pekkoraft.StateMachine;
import java.nio.charset.StandardCharsets;
import org.apache.pekko.serialization.JSerializer;

/** A state machine that counts its commands. */
public final class CountingStateMachine extends StateMachine<Integer> {
  /**
   * A command that increments the count and returns the new count. The name lets a test tell
   * commands apart.
   */
  public record Mark(String name) implements Command<Integer>, CborSerializable {
    @Override
    public String toString() {
      return name;
    }
  }

  /** Writes only the name, so that a test knows the serialized size of a command. */
  static final class MarkSerializer extends JSerializer {
    @Override
    public int identifier() {
      return 1_047_002;
    }

    @Override
    public boolean includeManifest() {
      return false;
    }

    @Override
    public byte[] toBinary(Object mark) {
      return ((Mark) mark).name().getBytes(StandardCharsets.UTF_8);
    }

    @Override
    public Object fromBinaryJava(byte[] name, Class<?> manifest) {
      return new Mark(new String(name, StandardCharsets.UTF_8));
    }
  }

  /** A query that returns the number of applied commands. */
  public record Count() implements Query<Integer>, CborSerializable {}

  @Override
  public Integer emptyState() {
    return 0;
  }

  @Override
  public CommandHandler<Integer> commandHandler() {
    return (context, count, command) -> Effect().persist(count + 1).thenReply(count + 1);
  }

  @Override
  public QueryHandler<Integer> queryHandler() {
    return (count, query) -> count;
  }

  @Override
  public boolean allowsConcurrentQueries() {
    return true;
  }
}
