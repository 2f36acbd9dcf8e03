package io.pekkoraft.testkit;

import io.pekkoraft.Effect;
import io.pekkoraft.TimerChange;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.raft.rules.apply.CommandCodec;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;

/**
 * Converts the timer changes and published values of an {@link Effect} to text, which {@link
 * Evolution} records and later compares with the effect that a newer release computes. A timer is a
 * command that the state machine schedules for later, and a published value is a value that the
 * state machine sends to its subscribers.
 *
 * <p>Each timer change and published value is one line. The line starts with the kind ({@code
 * start}, {@code start-at}, {@code cancel} or {@code publish}), followed by the arguments. Except
 * for {@code cancel}, the last field is the serialized command or value in Base64.
 */
record RecordedEffects(CommandCodec codec) {
  private static final String CANCEL = "cancel ";

  List<String> linesOf(Effect<?, ?> effect) {
    var lines = new ArrayList<String>();
    for (var change : effect.timers()) {
      var name = URLEncoder.encode(change.name(), StandardCharsets.UTF_8);
      if (change instanceof TimerChange.Start start) {
        lines.add("start " + name + " " + start.delay() + " " + encode(start.command()));
      } else if (change instanceof TimerChange.StartAt start) {
        lines.add("start-at " + name + " " + start.time() + " " + encode(start.command()));
      } else {
        lines.add(CANCEL + name);
      }
    }
    var keys = effect.publishedKeys().iterator();
    for (var value : effect.published()) {
      var key = URLEncoder.encode(keys.next(), StandardCharsets.UTF_8);
      lines.add("publish " + (key.isEmpty() ? "" : key + " ") + encode(value));
    }
    return lines;
  }

  private String encode(Object value) {
    return Base64.getEncoder().encodeToString(codec.encode(value).toArray());
  }

  /**
   * Parses lines into a form that can be compared with {@code equals}. For each line, the result
   * holds the leading text and, if the line has one, the command or value as the current release
   * deserializes it.
   */
  List<List<Object>> read(List<String> lines) {
    return lines.stream().map(this::read).toList();
  }

  private List<Object> read(String line) {
    if (line.startsWith(CANCEL)) {
      return List.of(line);
    }
    var last = line.lastIndexOf(' ');
    var bytes = Base64.getDecoder().decode(line.substring(last + 1));
    return List.of(line.substring(0, last), codec.decode(Bytes.wrap(bytes)));
  }
}
