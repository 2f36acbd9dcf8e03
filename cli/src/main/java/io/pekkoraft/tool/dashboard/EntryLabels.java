package io.pekkoraft.tool.dashboard;

import io.pekkoraft.LogIndex;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.internal.core.common.util.PrintableText;
import io.pekkoraft.internal.core.raft.rules.log.LogEntry;
import io.pekkoraft.internal.core.raft.serialization.PekkoCommandCodec;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import org.apache.pekko.serialization.Serialization;

/**
 * Creates the short labels that the dashboard shows for log entries, such as "put greeting". A
 * label is derived from the deserialized command and is cached by log position, because the same
 * entries appear in many consecutive updates of the dashboard. This class is not thread-safe.
 */
final class EntryLabels {
  static final int MAX_CHARACTERS = 48;

  /** The maximum size of a command that is given a label. A larger command is not deserialized. */
  private static final int MAX_COMMAND_BYTES = 4096;

  private static final int MAX_CACHED_LABELS = 1024;

  private final PekkoCommandCodec codec;
  private final Function<Object, Optional<String>> labelOf;

  private final Map<LogPosition, Optional<String>> cache =
      new LinkedHashMap<>() {
        @Override
        protected boolean removeEldestEntry(Map.Entry<LogPosition, Optional<String>> eldest) {
          return size() > MAX_CACHED_LABELS;
        }
      };

  /**
   * Creates an instance with an empty cache.
   *
   * @param labelOf returns the label of a deserialized command, or empty if the command has no
   *     label
   */
  EntryLabels(Serialization serialization, Function<Object, Optional<String>> labelOf) {
    this.codec = new PekkoCommandCodec(serialization);
    this.labelOf = labelOf;
  }

  Optional<String> of(LogIndex index, LogEntry entry) {
    return cache.computeIfAbsent(new LogPosition(entry.term(), index), position -> of(entry));
  }

  private Optional<String> of(LogEntry entry) {
    if (entry.kind() != LogEntry.Kind.COMMAND || entry.payload().size() > MAX_COMMAND_BYTES) {
      return Optional.empty();
    }
    try {
      return labelOf.apply(codec.decode(entry.payload())).map(EntryLabels::printable);
    } catch (RuntimeException e) {
      // Show no label for a command that cannot be decoded or labeled. This can happen if another
      // version of the application has written the command.
      return Optional.empty();
    }
  }

  /**
   * Escapes invisible characters, and truncates the text with an ellipsis after {@link
   * #MAX_CHARACTERS} characters.
   */
  static String printable(String text) {
    var line = PrintableText.line(text);
    return line.codePointCount(0, line.length()) > MAX_CHARACTERS
        ? line.substring(0, line.offsetByCodePoints(0, MAX_CHARACTERS)) + "\u2026"
        : line;
  }
}
