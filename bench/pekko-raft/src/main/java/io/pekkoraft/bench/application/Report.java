package io.pekkoraft.bench.application;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.pekkoraft.bench.results.Summary.Spread;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.TreeMap;
import java.util.function.ToDoubleFunction;

/** The windows in a directory of results, as a table and a plot. Further runs add to them. */
final class Report {
  private static final int BAR_PITCH = 34;
  private static final int MAX_BAR_WIDTH = 420;
  private static final List<Case> PLOTTED =
      List.of(Case.WRITES_16, Case.WRITES_256, Case.WRITES_2048, Case.READS_256);
  private static final String SVG_HEAD =
      """
      <svg xmlns="http://www.w3.org/2000/svg" width="860" height="%d" font-family="sans-serif" font-size="14">
      <rect width="100%%" height="100%%" fill="white"/>
      <text x="12" y="24" font-weight="bold">Commands per second to 10 000 entities on three nodes (median and range)</text>
      """;
  private static final String SVG_BAR =
      """
      <g transform="translate(360 %d)">
      <text x="-10" y="17" text-anchor="end">%s</text>
      <rect width="%.0f" height="24" fill="%s"/>
      <path d="M%.0f 12H%.0f" stroke="black"/>
      <text x="%.0f" y="17">%s</text>
      </g>
      """;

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
    return windows.stream()
        .filter(window -> window.system().equals(system))
        .map(Window::measured)
        .filter(measured -> measured.hasWindows() && measured.load.kind() == Load.Kind.WRITE)
        .mapToDouble(measured -> spread(of(system, measured), Window::perSecond).median())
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
    for (var measured : Case.values()) {
      systems(measured).forEach(system -> table.append(row(of(system, measured))));
    }
    Files.writeString(file.resolveSibling("results.md"), table);
    Files.writeString(file.resolveSibling("throughput.svg"), plot());
    return table.toString();
  }

  private List<String> systems(Case measured) {
    return windows.stream()
        .filter(window -> window.measured() == measured)
        .map(Window::system)
        .distinct()
        .toList();
  }

  private List<Window> of(String system, Case measured) {
    return windows.stream()
        .filter(window -> window.system().equals(system) && window.measured() == measured)
        .toList();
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
        windows.get(0).measured(),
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

  /** A bar for each median, with a line from the lowest to the highest window. */
  private String plot() {
    var bars =
        PLOTTED.stream()
            .flatMap(measured -> systems(measured).stream().map(system -> of(system, measured)))
            .toList();
    var scale =
        MAX_BAR_WIDTH
            / bars.stream().flatMap(List::stream).mapToDouble(Window::perSecond).max().orElse(1);
    var svg = new StringBuilder(format(SVG_HEAD, 50 + BAR_PITCH * bars.size()));
    for (var i = 0; i < bars.size(); i++) {
      var first = bars.get(i).get(0);
      var rate = spread(bars.get(i), Window::perSecond);
      var inFlight =
          first.measured().load.inFlight()
              + (first.measured().load.kind() == Load.Kind.READ ? " reads" : " writes");
      svg.append(
          format(
              SVG_BAR,
              42 + BAR_PITCH * i,
              label(first.system()) + ", " + inFlight + " in flight",
              rate.median() * scale,
              first.system().startsWith("raft") ? "#56B4E9" : "#BBBBBB",
              rate.lowest() * scale,
              rate.highest() * scale,
              rate.highest() * scale + 8,
              format("%,.0f", rate.median()).replace(',', ' ')));
    }
    return svg.append("</svg>\n").toString();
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
