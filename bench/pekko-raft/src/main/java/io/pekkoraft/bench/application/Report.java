package io.pekkoraft.bench.application;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.pekkoraft.bench.results.Plots;
import io.pekkoraft.bench.results.Summary.Spread;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.TreeMap;
import java.util.function.ToDoubleFunction;
import java.util.stream.Collectors;
import org.jfree.data.category.DefaultCategoryDataset;

/** The windows in a directory of results, as a table and a plot. Further runs add to them. */
final class Report {
  private static final List<Case> PLOTTED =
      List.of(Case.WRITES_16, Case.WRITES_256, Case.WRITES_2048);

  private final ObjectMapper json = new ObjectMapper();
  private final Path file;
  private final List<Window> windows = new ArrayList<>();

  Report(Path directory) throws IOException {
    this.file = directory.resolve("windows.jsonl");
    if (Files.exists(file)) {
      for (var line : Files.readAllLines(file)) {
        windows.add(json.readValue(line, Window.class));
      }
    }
  }

  void add(Window window) throws IOException {
    windows.add(window);
    Files.write(
        file,
        List.of(json.writeValueAsString(window)),
        StandardOpenOption.CREATE,
        StandardOpenOption.APPEND);
    System.out.print(row(List.of(window)));
  }

  /** The highest median of a system's writes per second; 0 if none were measured. */
  double bestWrites(String system) {
    return rows().stream()
        .filter(row -> row.get(0).system().equals(system))
        .filter(row -> row.get(0).measured().hasWindows())
        .filter(row -> row.get(0).measured().load.kind() == Load.Kind.WRITE)
        .mapToDouble(row -> spread(row, Window::perSecond).median())
        .max()
        .orElse(0);
  }

  static String header() {
    return "| case | system | commands/s | p50, ms | p99, ms | CPU, µs | packets | syncs |"
        + " allocated, KiB | compilers, % | other load, % | heap, MiB | elections | failures |\n"
        + "|---".repeat(14)
        + "|\n";
  }

  /** Writes the table and the plot, and returns the table. */
  String write() throws IOException {
    var table = new StringBuilder(header());
    rows().forEach(row -> table.append(row(row)));
    Files.writeString(file.resolveSibling("results.md"), table);
    plot(file.resolveSibling("throughput.png"));
    return table.toString();
  }

  /** Groups the windows that repeat the same measurement. */
  private Collection<List<Window>> rows() {
    record Row(boolean warm, Case measured, String system) {}
    return windows.stream()
        .sorted(
            Comparator.comparing(Window::warm)
                .thenComparing(window -> PLOTTED.indexOf(window.measured()))
                .thenComparing(Window::measured))
        .collect(
            Collectors.groupingBy(
                window -> new Row(window.warm(), window.measured(), window.system()),
                LinkedHashMap::new,
                Collectors.toList()))
        .values();
  }

  private static Spread spread(List<Window> windows, ToDoubleFunction<Window> value) {
    return Spread.of(windows.stream().mapToDouble(value).sorted().toArray());
  }

  private static String row(List<Window> windows) {
    var rate = spread(windows, Window::perSecond);
    var failures = new TreeMap<String, Long>();
    windows.forEach(
        window ->
            window.failures().forEach((name, count) -> failures.merge(name, count, Long::sum)));
    return format(
        "| %s | %s | %.0f%s | %.1f | %.1f | %.0f | %.2f | %.3f | %.1f | %.0f | %.0f | %d | %d | %s"
            + " |\n",
        windows.get(0).measured() + (windows.get(0).warm() ? ", warm" : ""),
        windows.get(0).system(),
        rate.median(),
        windows.size() == 1 ? "" : format(" (%.0f to %.0f)", rate.lowest(), rate.highest()),
        spread(windows, Window::p50Millis).median(),
        spread(windows, Window::p99Millis).median(),
        spread(windows, Window::cpuMicros).median(),
        spread(windows, Window::packets).median(),
        spread(windows, Window::syncs).median(),
        spread(windows, Window::allocatedKib).median(),
        spread(windows, Window::compilers).median(),
        spread(windows, Window::others).median(),
        (long) spread(windows, Window::heapMib).highest(),
        windows.stream().mapToLong(Window::elections).sum(),
        failures.isEmpty() ? "0" : failures);
  }

  private void plot(Path image) throws IOException {
    var bars = new DefaultCategoryDataset();
    for (var row : rows()) {
      var first = row.get(0);
      if (PLOTTED.contains(first.measured())) {
        bars.addValue(
            Math.round(spread(row, Window::perSecond).median()),
            label(first.system()),
            first.measured().load.inFlight() + " in flight, " + (first.warm() ? "warm" : "early"));
      }
    }
    Plots.writeBars("Writes per second to 10 000 entities on three nodes", bars, image);
  }

  private static String label(String system) {
    return switch (system) {
      case "raft-entity" -> "RaftEntity";
      case "raft-journal" -> "replicated journal";
      case "postgres" -> "PostgreSQL";
      case "postgres-standby" -> "PostgreSQL with standby";
      case "no-journal" -> "no journal";
      default -> system;
    };
  }

  private static String format(String format, Object... values) {
    return String.format(Locale.ROOT, format, values);
  }
}
