package io.pekkoraft.tool.cli;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Masks the parts of an output that differ between two runs of a {@link Transcript}. */
final class VaryingOutput {
  /** From a regular expression to its mask, applied in this order. */
  private static final List<Map.Entry<String, String>> VALUES =
      List.of(
          Map.entry("\\d{4}-\\d\\d-\\d\\dT[\\d:.]+Z", "<time>"),
          Map.entry("\\b\\d+ (s|min) ago", "<age> ago"),
          Map.entry("for [\\d.]+ (ms|s|min)\\b", "for <duration>"),
          Map.entry("at io\\.pekkoraft\\S+\\.java:\\d+\\)", "at <line of code>"),
          Map.entry("\"origin\":\"\\p{XDigit}{16}\"", "<checksum of offsets and times>"),
          Map.entry("\\b\\d{18,19}\\b", "<offset>"),
          Map.entry("\"gaps\":\\[.*?]", "<ranges of offsets>"),
          Map.entry("\\b[\\d.]+ ([KMGT]i)?B\\b", "<size>"),
          Map.entry("127\\.0\\.0\\.1:\\d+", "<address>"),
          Map.entry("\\S*\\$DIR/archive/generation-\\S+", "<host and path of a base>"),
          Map.entry("generation-\\d+/\\w+/segment-\\d+", "<segment>"),
          Map.entry("(index|Configuration version|\"version\" :) \\d+", "$1 <index>"),
          // The nodes get their peer ids in the order in which they join.
          Map.entry("\\bs\\d on n", "<peer> on n"),
          // How many steps of a progress a command sees depends on the speed of the moves.
          Map.entry("\n! \\d+ replicas? left to move", ""));

  /** The headings of the columns with log indexes, leaders, and measured values. */
  private static final Set<String> COLUMNS =
      Set.of(
          "COMMIT",
          "APPLIED",
          "LAST",
          "MATCH",
          "INDEX",
          "LEADER",
          "LEADERS",
          "LIBRARY",
          "DOWN FOR",
          "LAG S",
          "FAILURES");

  private VaryingOutput() {}

  static String masked(String output) {
    var text = maskedColumns(output);
    for (var value : VALUES) {
      text = text.replaceAll(value.getKey(), value.getValue());
    }
    // The padding of a column depends on the widths of its values.
    return text.equals(output) ? text : text.replaceAll(" {2,}", "  ");
  }

  /** A table is a line of capitals, and the lines below it that have as many cells. */
  private static String maskedColumns(String output) {
    var lines = new ArrayList<String>();
    List<String> headings = List.of();
    for (var line : output.lines().toList()) {
      var cells = List.of(line.split(" {2,}"));
      if (line.matches("[A-Z ]+")) {
        headings = cells.stream().anyMatch(COLUMNS::contains) ? cells : List.of();
        lines.add(line);
      } else if (cells.size() == headings.size()) {
        lines.add(maskedRow(cells, headings));
      } else {
        headings = List.of();
        lines.add(line);
      }
    }
    return String.join("\n", lines);
  }

  private static String maskedRow(List<String> cells, List<String> headings) {
    return IntStream.range(0, cells.size())
        .mapToObj(i -> COLUMNS.contains(headings.get(i)) ? "*" : cells.get(i))
        .collect(Collectors.joining("  "));
  }
}
