package io.pekkoraft.bench.application;

import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.pekkoraft.bench.results.Plots;
import io.pekkoraft.bench.results.Summary.Spread;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.ToDoubleFunction;
import java.util.stream.Collectors;
import java.util.stream.DoubleStream;
import java.util.stream.IntStream;
import org.jfree.data.category.DefaultCategoryDataset;

/** The windows in a directory of results, as tables and plots. Further starts add to them. */
final class Report {
  private static final List<Case> PLOTTED =
      List.of(Case.TAGS_256, Case.NO_TAGS_256, Case.TAGS_16, Case.NO_TAGS_16);

  /** A group of threads with a smaller share of the processor time is not listed. */
  private static final double LEAST_SHARE = 0.015;

  private final ObjectMapper json = new ObjectMapper();
  private final Path directory;
  private final Path file;
  private final Path notes;
  private final List<Entry> entries = new ArrayList<>();

  /**
   * @param start names the start of the systems
   * @param warmth how the systems were warmed up. Each has its own tables.
   */
  record Entry(String start, String warmth, Window window) {
    String system() {
      return window.system();
    }
  }

  Report(Path directory) throws IOException {
    this.directory = directory;
    this.file = directory.resolve("windows.jsonl");
    this.notes = directory.resolve("notes.txt");
    for (var line : linesOf(file)) {
      entries.add(json.readValue(line, Entry.class));
    }
  }

  private static List<String> linesOf(Path file) throws IOException {
    return Files.exists(file) ? Files.readAllLines(file) : List.of();
  }

  void add(Entry entry) throws IOException {
    entries.add(entry);
    Files.write(file, List.of(json.writeValueAsString(entry)), CREATE, APPEND);
    System.out.print(row(List.of(entry)));
  }

  /** Prints a line, and keeps it for the end of the report. */
  void note(String format, Object... values) throws IOException {
    Files.write(notes, List.of(format(format, values)), CREATE, APPEND);
    System.out.println(format(format, values));
  }

  /** The median throughput of a system in a case that was measured. */
  double perSecond(String system, Case measured) {
    var row =
        entries.stream()
            .filter(entry -> entry.system().equals(system) && entry.window().measured() == measured)
            .toList();
    return spread(row, Window::perSecond).median();
  }

  static String header() {
    return "| case | system | per second | p50, ms | p99, ms | projection's delay, ms | CPU, µs |"
        + " packets | syncs | allocated, KiB | compilers, % | other load, % | heap, MiB |"
        + " elections | failures |\n"
        + "|---".repeat(15)
        + "|\n";
  }

  /** Writes the tables and the plots, and returns the tables. */
  String write() throws IOException {
    var text =
        new StringBuilder(
            "A figure is the median of the starts, with the lowest and the highest. A start counts"
                + " with the median of its windows. For a single start, the range is that of its"
                + " windows.\n");
    var isFirst = true;
    for (var section : grouped(entries, Entry::warmth)) {
      var warmth = section.get(0).warmth();
      var byCase =
          section.stream()
              .sorted(Comparator.comparing(entry -> entry.window().measured()))
              .toList();
      var rows = grouped(byCase, entry -> List.of(entry.window().measured(), entry.system()));
      text.append("\n## ").append(warmth).append("\n\n").append(ratios(section, byCase));
      text.append('\n').append(header());
      rows.forEach(row -> text.append(row(row)));
      text.append("\n| case | system | processor time by group of threads, µs |\n|---|---|---|\n");
      rows.forEach(row -> text.append(threads(row)));
      var name = isFirst ? "" : "-" + warmth.toLowerCase(Locale.ROOT).replaceAll("\\W+", "-");
      plot(rows, warmth, directory.resolve("throughput" + name + ".png"));
      isFirst = false;
    }
    text.append("\n## Starts\n\n");
    linesOf(notes).forEach(line -> text.append("- ").append(line).append('\n'));
    Files.writeString(directory.resolve("results.md"), text);
    return text.toString();
  }

  /** Compares the first system with each other one. */
  private static String ratios(List<Entry> section, List<Entry> byCase) {
    var systems = section.stream().map(Entry::system).distinct().toList();
    if (systems.size() == 1) {
      return "";
    }
    var others = systems.subList(1, systems.size());
    var table =
        new StringBuilder(
            format(
                "| %s, divided by | %s |\n%s|\n",
                systems.get(0), String.join(" | ", others), "|---".repeat(systems.size())));
    for (var ofCase : grouped(byCase, entry -> entry.window().measured())) {
      var measured = ofCase.get(0).window().measured();
      table.append(
          format(
              "| %s, %s |", measured, measured.hasFixedRate() ? "median latency" : "per second"));
      ToDoubleFunction<Window> value =
          measured.hasFixedRate() ? Window::p50Millis : Window::perSecond;
      for (var other : others) {
        var starts =
            grouped(ofCase, Entry::start).stream()
                .map(start -> ratios(start, systems.get(0), other, value))
                .filter(ratios -> ratios.length > 0)
                .toList();
        table.append(
            starts.isEmpty()
                ? " |"
                : format(
                    " %s, %d start%s |",
                    describe("%.2f", overStarts(starts)),
                    starts.size(),
                    starts.size() == 1 ? "" : "s"));
      }
      table.append('\n');
    }
    return table.toString();
  }

  /** Divides the windows of the same round, because the machine's speed drifts. */
  private static double[] ratios(
      List<Entry> start, String system, String other, ToDoubleFunction<Window> value) {
    var own = values(start.stream().filter(it -> it.system().equals(system)).toList(), value);
    var theirs = values(start.stream().filter(it -> it.system().equals(other)).toList(), value);
    return IntStream.range(0, Math.min(own.length, theirs.length))
        .mapToDouble(round -> own[round] / theirs[round])
        .toArray();
  }

  private static Collection<List<Entry>> grouped(List<Entry> entries, Function<Entry, ?> key) {
    return entries.stream()
        .collect(Collectors.groupingBy(key, LinkedHashMap::new, Collectors.toList()))
        .values();
  }

  private static double[] values(List<Entry> entries, ToDoubleFunction<Window> value) {
    return entries.stream().map(Entry::window).mapToDouble(value).toArray();
  }

  private static Spread spread(List<Entry> row, ToDoubleFunction<Window> value) {
    return overStarts(
        grouped(row, Entry::start).stream().map(start -> values(start, value)).toList());
  }

  private static Spread overStarts(List<double[]> starts) {
    var values =
        starts.size() == 1
            ? Arrays.stream(starts.get(0))
            : starts.stream().mapToDouble(start -> overStarts(List.of(start)).median());
    return Spread.of(values.sorted().toArray());
  }

  static String describe(String number, DoubleStream values) {
    return describe(number, Spread.of(values.sorted().toArray()));
  }

  static String describe(String number, Spread spread) {
    return spread.lowest() == spread.highest()
        ? format(number, spread.median())
        : format(
            "# (# to #)".replace("#", number), spread.median(), spread.lowest(), spread.highest());
  }

  private static String row(List<Entry> row) {
    var measured = row.get(0).window().measured();
    var failures = new TreeMap<String, Long>();
    row.forEach(entry ->
        entry.window().failures().forEach((name, count) -> failures.merge(name, count, Long::sum)));
    var p50 = spread(row, Window::p50Millis);
    return format(
        "| %s | %s | %s | %s | %.1f | %s | %.0f | %.2f | %.3f | %.1f | %.0f | %.0f | %d | %d | %s"
            + " |\n",
        measured,
        row.get(0).system(),
        describe("%.0f", spread(row, Window::perSecond)),
        measured.hasFixedRate() ? describe("%.2f", p50) : format("%.1f", p50.median()),
        spread(row, Window::p99Millis).median(),
        measured == Case.PROJECTION_256 ? describe("%.0f", spread(row, Window::delayMillis)) : "",
        spread(row, Window::cpuMicros).median(),
        spread(row, Window::packets).median(),
        spread(row, Window::syncs).median(),
        spread(row, Window::allocatedKib).median(),
        spread(row, Window::compilers).median(),
        spread(row, Window::others).median(),
        row.stream().mapToLong(entry -> entry.window().heapMib()).max().orElseThrow(),
        row.stream().mapToLong(entry -> entry.window().elections()).sum(),
        failures.isEmpty() ? "0" : failures);
  }

  /** Gives means, because a median would hide compactions. */
  private static String threads(List<Entry> row) {
    var means = new TreeMap<String, Double>();
    for (var entry : row) {
      entry
          .window()
          .threadMicros()
          .forEach((group, micros) -> means.merge(group, micros / row.size(), Double::sum));
    }
    var least = LEAST_SHARE * spread(row, Window::cpuMicros).median();
    return format(
        "| %s | %s | %s |\n",
        row.get(0).window().measured(),
        row.get(0).system(),
        means.entrySet().stream()
            .filter(group -> group.getValue() >= least)
            .sorted(Map.Entry.<String, Double>comparingByValue().reversed())
            .map(group -> format("%s %.0f", group.getKey(), group.getValue()))
            .collect(Collectors.joining(", ")));
  }

  /** Leaves out other builds, unless they come first. */
  private void plot(Collection<List<Entry>> rows, String warmth, Path image) throws IOException {
    var bars = new DefaultCategoryDataset();
    for (var plotted : PLOTTED) {
      for (var row : rows) {
        var system = row.get(0).system();
        if (row.get(0).window().measured() == plotted
            && (!system.contains("@") || system.equals(entries.get(0).system()))) {
          bars.addValue(
              Math.round(spread(row, Window::perSecond).median()),
              label(system),
              format(
                  "%d in flight, %s tags",
                  plotted.load.inFlight(),
                  plotted.load.kind() == Load.Kind.WRITE ? "with" : "without"));
        }
      }
    }
    Plots.writeBars(
        "Writes per second to 10 000 entities on three nodes, " + warmth.toLowerCase(Locale.ROOT),
        bars,
        image);
  }

  private static String label(String system) {
    return switch (system) {
      case "raft-journal" -> "replicated journal";
      case "postgres" -> "PostgreSQL";
      case "postgres-standby" -> "PostgreSQL with standby";
      case "no-journal" -> "no journal";
      default -> system;
    };
  }

  static String format(String format, Object... values) {
    return String.format(Locale.ROOT, format, values);
  }
}
