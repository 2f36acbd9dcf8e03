package io.pekkoraft.bench.results;

import static io.pekkoraft.bench.results.Metric.FIRST_LEADER;
import static io.pekkoraft.bench.results.Metric.THROUGHPUT;

import io.pekkoraft.bench.load.Workload;
import io.pekkoraft.bench.results.Summary.Series;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** The ratios that Pekko Raft aims for, beside the measured ones. */
public final class Targets {
  /** The name of the system that some targets are relative to. */
  public static final String RELEASE = "0.4.0";

  private enum Reference {
    /** The best system of other authors. */
    BEST_OTHER,
    RELEASE,
    SAME_BUILD
  }

  private record Target(
      String name, Metric metric, Reference reference, String referenceName, double ratio) {}

  private static final List<Target> ALL =
      List.of(
          toBestOther("write-1", 1.0),
          toBestOther("write-16", 2.0),
          toBestOther("write-256", 2.0),
          toBestOther("write-4096", 1.2),
          toBestOther("write-256-client", 1.5),
          toBestOther("write-256-outside", 1.5),
          toBestOther("write-64-16k", 1.2),
          toBestOther("read-256", 1.2),
          new Target("read-256-follower", THROUGHPUT, Reference.RELEASE, "read-256", 1.0),
          new Target("read-256-client", THROUGHPUT, Reference.RELEASE, "read-256", 0.6),
          new Target("read-256-outside", THROUGHPUT, Reference.RELEASE, "read-256", 0.6),
          new Target("write-256-session", THROUGHPUT, Reference.SAME_BUILD, "write-256", 0.9),
          toBestOther("start", 0.5),
          new Target("start", FIRST_LEADER, Reference.RELEASE, "start", 0.5),
          new Target("start-aot", FIRST_LEADER, Reference.RELEASE, "start", 0.25),
          new Target(
              "write-256-watched", THROUGHPUT, Reference.SAME_BUILD, "write-256-publish", 0.9),
          toBestOther("write-256-outside-8b-disk", 4.0));

  private Targets() {}

  private static Target toBestOther(String name, double ratio) {
    return new Target(name, THROUGHPUT, Reference.BEST_OTHER, name, ratio);
  }

  /**
   * Returns a table with a row for each target whose cases were measured, or no text without any.
   *
   * @param summary its other systems must be those of other authors
   * @param builds the systems that are Pekko Raft, each of which gets a column
   */
  public static String table(Summary summary, List<String> builds) {
    var tables = new MarkdownTables(summary);
    var rows = new StringBuilder();
    for (var target : ALL) {
      var workload = Workload.parse(target.name());
      var ratios = new ArrayList<String>();
      for (var build : builds) {
        ratios.add(
            divisor(summary, target, build)
                .map(divisor -> tables.ratio(new Series(build, workload), divisor, target.metric()))
                .orElse(""));
      }
      if (ratios.stream().anyMatch(ratio -> !ratio.isEmpty())) {
        var isTime = target.metric() == FIRST_LEADER;
        var divisor = divisor(summary, target, "the same build").orElseThrow();
        ratios.addAll(
            0,
            List.of(
                workload + (isTime ? ", time until the first leader" : ", rate"),
                divisor.workload() + " of " + divisor.system(),
                (isTime ? "at most " : "at least ") + target.ratio()));
        rows.append(MarkdownTables.row(ratios));
      }
    }
    var titles = new ArrayList<>(List.of("case", "relative to", "target"));
    titles.addAll(builds);
    return rows.isEmpty() ? "" : "## Targets\n\n" + MarkdownTables.header(titles) + rows;
  }

  private static Optional<Series> divisor(Summary summary, Target target, String build) {
    var workload = Workload.parse(target.referenceName());
    return switch (target.reference()) {
      case BEST_OTHER -> summary.best(workload, target.metric());
      case RELEASE -> Optional.of(new Series(RELEASE, workload));
      case SAME_BUILD -> Optional.of(new Series(build, workload));
    };
  }
}
