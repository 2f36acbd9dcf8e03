package io.pekkoraft.bench.results;

import io.pekkoraft.bench.results.Summary.Series;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;

/** A table for each metric: a row for each workload and a column for each system. */
public final class MarkdownTables {
  private final Summary summary;

  public MarkdownTables(Summary summary) {
    this.summary = summary;
  }

  /** All tables, each with a heading. */
  public String all() {
    return Arrays.stream(Metric.values())
        .filter(metric -> !metric.isFault() && metric != Metric.ACKNOWLEDGED)
        .filter(metric -> !summary.workloads(metric).isEmpty())
        .map(metric -> "## " + metric.title() + "\n\n" + table(metric))
        .collect(Collectors.joining("\n"));
  }

  /** Each cell has the median, and the lowest and the highest value if there are several. */
  public String table(Metric metric) {
    var compares = metric.isComparable() && !summary.others().isEmpty();
    var titles = new ArrayList<>(List.of("case"));
    titles.addAll(summary.systems());
    if (compares) {
      titles.add("ratio to the best other");
    }
    var table = new StringBuilder(header(titles));
    for (var workload : summary.workloads(metric)) {
      var cells = new ArrayList<>(List.of(workload.toString()));
      summary.systems().forEach(system -> cells.add(cell(new Series(system, workload), metric)));
      if (compares) {
        var own = new Series(summary.subject(), workload);
        cells.add(summary.best(workload, metric).map(best -> ratio(own, best, metric)).orElse(""));
      }
      table.append(row(cells));
    }
    return table.toString();
  }

  private String cell(Series series, Metric metric) {
    return summary
        .spread(series, metric)
        .map(spread -> spread.format(metric::format) + mark(series))
        .orElse("");
  }

  /** Empty unless both series were measured. */
  String ratio(Series dividend, Series divisor, Metric metric) {
    return summary
        .ratio(dividend, divisor, metric)
        .map(spread -> spread.format(ratio -> String.format(Locale.ROOT, "%.2f", ratio)))
        .map(text -> text + mark(dividend, divisor))
        .orElse("");
  }

  private String mark(Series... series) {
    return Arrays.stream(series).anyMatch(summary::hasFaults) ? " INVALID" : "";
  }

  static String header(List<String> titles) {
    return row(titles) + "|---".repeat(titles.size()) + "|\n";
  }

  static String row(List<String> cells) {
    return "| " + String.join(" | ", cells) + " |\n";
  }
}
