package io.pekkoraft.bench.application;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.function.Predicate;

/**
 * One start of the systems, which take turns. Only one runs at a time, so its compilers and
 * compactions have to do their work in its own turns.
 *
 * @param cases in their natural order
 * @param rebuildEvents the most events that a node reads in a rebuild
 */
record Start(
    String name,
    List<Trial> trials,
    List<Case> cases,
    int windows,
    int windowMillis,
    int rebuildEvents,
    Report report) {
  /**
   * The processor time of the compilers at which the nodes are fully warm, in percent of one core.
   */
  private static final double WARM_COMPILERS = 10;

  private static final Duration LONGEST_WARM_UP = Duration.ofMinutes(20);
  private static final int MAIN_SLICE_MILLIS = 6000;
  private static final int OTHER_SLICE_MILLIS = 1500;
  private static final Duration SLOW_SYNC = Duration.ofMillis(2);

  private interface Turn {
    void take(Trial trial) throws Exception;
  }

  private interface Measurement {
    Window of(Trial trial) throws Exception;
  }

  /** The same with only some of the systems. */
  Start only(Predicate<Setup> chosen) {
    var some = trials.stream().filter(trial -> chosen.test(trial.setup())).toList();
    return new Start(name, some, cases, windows, windowMillis, rebuildEvents, report);
  }

  private void inTurns(Turn turn) throws Exception {
    for (var trial : trials) {
      trial.resume();
      turn.take(trial);
      trial.pause();
    }
  }

  void launch(List<String> jvmOptions) throws Exception {
    inTurns(trial -> {
      var began = System.nanoTime();
      trial.start(jvmOptions);
      report.note(
          "%s: first reply after %d s",
          trial, Duration.ofNanos(System.nanoTime() - began).toSeconds());
    });
  }

  /** Loads each system until it has had that much load. */
  void warmUp(Duration load) throws Exception {
    while (trials.stream().anyMatch(trial -> trial.timeUnderLoad().compareTo(load) < 0)) {
      inTurns(trial -> {
        if (trial.timeUnderLoad().compareTo(load) < 0) {
          warmUpSlice(trial, Math.min(1, load.toMillis() / 10_000.0));
        }
      });
    }
  }

  /** Loads each system until its compilers are nearly idle in two slices in a row. */
  void warmUpFully() throws Exception {
    inTurns(trial -> {
      var quiet = 0;
      while (quiet < 2 && trial.timeUnderLoad().compareTo(LONGEST_WARM_UP) < 0) {
        quiet = warmUpSlice(trial, 1).compilers() <= WARM_COMPILERS ? quiet + 1 : 0;
      }
      report.note(
          "%s: %s after %d s of load",
          trial, quiet == 2 ? "fully warm" : "NOT FULLY WARM", trial.timeUnderLoad().toSeconds());
    });
  }

  /** Runs the main case for most of the time, and the others briefly, so that all are compiled. */
  private Window warmUpSlice(Trial trial, double scale) throws Exception {
    for (var other : cases) {
      if (other.isPlain() && other != Case.TAGS_256) {
        trial.measure(other, other.load.lasting((int) (scale * OTHER_SLICE_MILLIS)));
      }
    }
    var window =
        trial.measure(Case.TAGS_256, Case.TAGS_256.load.lasting((int) (scale * MAIN_SLICE_MILLIS)));
    System.out.printf(
        "%s: %d s of load, %.0f writes/s, compilers at %.0f %% of a core%s%n",
        trial,
        trial.timeUnderLoad().toSeconds(),
        window.perSecond(),
        window.compilers(),
        window.failures().isEmpty() ? "" : ", " + window.failures());
    return window;
  }

  /**
   * The cases take turns too, so that a slow period of the machine does not fall on one of them.
   */
  void measurePlainCases(String warmth) throws Exception {
    System.out.print(Report.header());
    for (var round = 0; round < windows; round++) {
      for (var measured : cases.stream().filter(Case::isPlain).toList()) {
        inTurns(trial -> add(warmth, window(trial, measured)));
      }
    }
  }

  void measureOtherCases(String warmth) throws Exception {
    for (var measured : cases.stream().filter(each -> !each.isPlain()).toList()) {
      only(setup -> !measured.needsQueries() || setup.backend().hasQueries())
          .measure(measured, warmth);
    }
  }

  private void measure(Case measured, String warmth) throws Exception {
    switch (measured) {
      case REBUILD -> {
        var events =
            trials.stream().mapToLong(Trial::taggedEvents).reduce(rebuildEvents, Math::min);
        report.note("In a rebuild, each node reads %d events", events);
        inTurns(Trial::analyze);
        rehearseAndMeasure(2, warmth, trial -> trial.rebuild(events));
      }
      case PROJECTION_256 -> {
        inTurns(Trial::analyze);
        rehearseAndMeasure(1, warmth, trial -> window(trial, measured));
      }
      case SLOW_SYNC_200 -> {
        var single = only(setup -> setup.backend() == Backend.POSTGRES);
        single.inTurns(Trial::addStandby);
        trials.forEach(trial -> trial.leastSyncTime(SLOW_SYNC));
        rehearseAndMeasure(1, warmth, trial -> window(trial, measured));
        trials.forEach(trial -> trial.leastSyncTime(Duration.ZERO));
        single.inTurns(Trial::removeStandby);
      }
      case OVERLOAD -> {
        audit(); // The unknown outcomes of an overload could hide an error.
        inTurns(trial -> {
          var rate = (int) (2 * report.perSecond(trial.toString(), Case.TAGS_2048));
          report.note("%s: %d writes are due each second of the overload", trial, rate);
          add(warmth, trial.measure(measured, measured.load.atRate(rate)));
        });
      }
      case MILLION -> {
        inTurns(trial -> {
          System.out.printf("%s: creating a million accounts, which takes minutes%n", trial);
          var load = Load.onceEach(Load.Kind.WRITE, Load.Accounts.MILLION);
          report.note(
              "%s: created %.0f accounts per second",
              trial, trial.measure(measured, load).perSecond());
        });
        rehearseAndMeasure(5, warmth, trial -> window(trial, measured));
      }
      default -> throw new IllegalArgumentException(measured + " is a plain case");
    }
  }

  /**
   * @param rehearsals the windows that do not count, because the warm-up has not run this code
   */
  private void rehearseAndMeasure(int rehearsals, String warmth, Measurement measurement)
      throws Exception {
    for (var round = 0; round < Math.min(rehearsals, windows); round++) {
      inTurns(measurement::of);
    }
    for (var round = 0; round < windows; round++) {
      inTurns(trial -> add(warmth, measurement.of(trial)));
    }
  }

  private Window window(Trial trial, Case measured) throws Exception {
    return trial.measure(measured, measured.load.lasting(windowMillis));
  }

  private void add(String warmth, Window window) throws IOException {
    report.add(new Report.Entry(name, warmth, window));
  }

  /**
   * @throws IllegalStateException unless the balances add up to the deposits
   */
  void audit() throws Exception {
    only(setup -> setup.backend() != Backend.NO_JOURNAL).inTurns(trial -> trial.audit(report));
  }

  void noteSizes() throws Exception {
    inTurns(trial -> {
      report.note("%s: the live heaps are %s MiB", trial, trial.liveHeapsMib());
      if (trial.setup().backend().isRaft()) {
        report.note("%s: an event takes %d bytes on each node", trial, trial.storedBytesPerEvent());
      }
    });
  }
}
