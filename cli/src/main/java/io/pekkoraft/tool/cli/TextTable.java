package io.pekkoraft.tool.cli;

import io.pekkoraft.internal.core.common.util.PrintableText;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import picocli.CommandLine.Help.Ansi;

/**
 * Formats command output as a table with column headings. Each column is as wide as its widest cell
 * or its heading, and columns of numbers are right-aligned.
 */
final class TextTable {
  private static final String EMPTY_CELL = "-";
  private static final String GAP = "  ";

  private final List<String> headings;
  private final List<Row> rows = new ArrayList<>();

  private record Row(List<String> cells, String style) {}

  private record Column(int width, boolean isNumeric) {}

  TextTable(String... headings) {
    this.headings = List.of(headings);
  }

  /**
   * Adds a row. A cell that is {@code null}, an empty {@code Optional} or an empty string is
   * printed as a dash.
   */
  TextTable row(Object... cells) {
    return styledRow("", cells);
  }

  /**
   * Adds a row that is printed in the given style if the output supports ANSI escape codes.
   *
   * @param style a picocli ANSI style, such as {@code bold}, or an empty string for plain text
   */
  TextTable styledRow(String style, Object... cells) {
    if (cells.length != headings.size()) {
      throw new IllegalArgumentException(
          "A row has " + cells.length + " cells, but the headings are " + headings + ".");
    }
    var texts = new ArrayList<String>();
    for (var cell : cells) {
      var value = cell instanceof Optional<?> optional ? optional.orElse(null) : cell;
      var text = value == null ? "" : PrintableText.line(value.toString());
      texts.add(text.isEmpty() ? EMPTY_CELL : text);
    }
    rows.add(new Row(texts, style));
    return this;
  }

  void print(PrintWriter out) {
    var columns = IntStream.range(0, headings.size()).mapToObj(this::column).toList();
    out.println(styledLine(new Row(headings, "bold"), columns));
    rows.forEach(row -> out.println(styledLine(row, columns)));
  }

  private Column column(int index) {
    var cells = rows.stream().map(row -> row.cells().get(index)).toList();
    var widest = cells.stream().mapToInt(String::length).max().orElse(0);
    return new Column(
        Math.max(widest, headings.get(index).length()),
        cells.stream().anyMatch(TextTable::isNumber)
            && cells.stream().allMatch(cell -> cell.equals(EMPTY_CELL) || isNumber(cell)));
  }

  private static String styledLine(Row row, List<Column> columns) {
    var style = row.style();
    var text = line(row.cells(), columns);
    return style.isEmpty() || !Ansi.AUTO.enabled()
        ? text
        : Ansi.Style.on(Ansi.Style.parse(style)) + text + Ansi.Style.off(Ansi.Style.parse(style));
  }

  private static String line(List<String> cells, List<Column> columns) {
    var line = new StringBuilder();
    for (var i = 0; i < cells.size(); i++) {
      var cell = cells.get(i);
      var padding = " ".repeat(columns.get(i).width() - cell.length());
      line.append(i == 0 ? "" : GAP)
          .append(columns.get(i).isNumeric() ? padding + cell : cell + padding);
    }
    return line.toString().stripTrailing();
  }

  private static boolean isNumber(String cell) {
    return cell.matches("[0-9]+(\\.[0-9]+)?( [KMGT]?i?B)?");
  }
}
