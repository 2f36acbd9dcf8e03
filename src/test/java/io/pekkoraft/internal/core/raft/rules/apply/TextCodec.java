package io.pekkoraft.internal.core.raft.rules.apply;

import io.pekkoraft.Command;
import io.pekkoraft.Query;
import io.pekkoraft.internal.core.common.util.ApplicationCode;
import io.pekkoraft.internal.core.common.util.Bytes;
import java.nio.charset.StandardCharsets;
import java.util.Set;

/**
 * A test codec for {@link Text} commands and {@code String} results. The text "unreadable" can be
 * serialized, but not deserialized. Serializing a result that ends with "huge" runs out of memory.
 */
public final class TextCodec implements CommandCodec {
  /** Precedes a result, to distinguish it from a command. */
  private static final String RESULT = "=";

  /** A command or query whose meaning depends on the state machine. */
  public record Text(String text) implements Command<String>, Query<String> {
    @Override
    public String toString() {
      return text;
    }
  }

  @Override
  public Bytes encode(Object value) {
    return ApplicationCode.call(() -> {
      var text = value instanceof Text command ? command.text() : RESULT + (String) value;
      if (text.startsWith(RESULT) && text.endsWith("huge")) {
        throw new OutOfMemoryError("on purpose");
      }
      return Bytes.wrap(text.getBytes(StandardCharsets.UTF_8));
    });
  }

  @Override
  public Object decode(Bytes payload) {
    return ApplicationCode.call(() -> read(payload));
  }

  /** The text "plugin" stands for a command that contains an implementation of an open type. */
  @Override
  public Set<Class<?>> undeclaredTypesIn(Object command) {
    return command.equals(new Text("plugin")) ? Set.of(TextCodec.class) : Set.of();
  }

  private static Object read(Bytes payload) {
    var text = StandardCharsets.UTF_8.decode(payload.buffer()).toString();
    var isResult = text.startsWith(RESULT);
    var value = isResult ? text.substring(RESULT.length()) : text;
    if (value.equals("unreadable")) {
      throw new IllegalArgumentException("no such class");
    }
    return isResult ? value : new Text(value);
  }
}
