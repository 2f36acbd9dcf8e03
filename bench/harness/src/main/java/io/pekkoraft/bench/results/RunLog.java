package io.pekkoraft.bench.results;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * All runs, also as lines of {@code runs.csv}. Each run is written at once, so that an interrupted
 * benchmark keeps what it has measured.
 */
public final class RunLog {
  private final Path file;
  private final List<Run> runs = new ArrayList<>();

  public RunLog(Path directory) throws IOException {
    file = directory.resolve("runs.csv");
    append(
        Stream.of("round", "system", "case"),
        Arrays.stream(Metric.values()).map(metric -> metric.name().toLowerCase(Locale.ROOT)));
  }

  public void add(Run run) throws IOException {
    runs.add(run);
    var values = run.measurement().values();
    append(
        Stream.of(run.round(), run.system(), run.workload()),
        Arrays.stream(Metric.values())
            .map(metric -> values.containsKey(metric) ? values.get(metric) : ""));
  }

  public List<Run> runs() {
    return Collections.unmodifiableList(runs);
  }

  private void append(Stream<?> first, Stream<?> second) throws IOException {
    var line = Stream.concat(first, second).map(String::valueOf).collect(Collectors.joining(","));
    Files.writeString(file, line + "\n", StandardOpenOption.CREATE, StandardOpenOption.APPEND);
  }
}
