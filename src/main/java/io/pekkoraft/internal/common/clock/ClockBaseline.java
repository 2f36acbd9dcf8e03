package io.pekkoraft.internal.common.clock;

import io.pekkoraft.internal.common.clock.ClusterClock.RevokedRange;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Tells a jump of the agreed time from its passing. A <em>line</em> is a time minus the monotonic
 * clock, so it is constant while nothing jumps. All numbers are microseconds. Not thread-safe.
 */
public final class ClockBaseline {
  private static final long SETTLING_TIME = ClusterClock.SETTLING_TIME.toNanos() / 1000;

  private Optional<Line> line = Optional.empty();
  private Optional<Line> previous = Optional.empty();
  private Optional<Line> onProbation = Optional.empty();
  private Optional<Refutation> refutation = Optional.empty();

  /** The time on the line at which the agreed time was last seen on it, or first seen off it. */
  private long certainUntil;

  private boolean isTrusted;

  /**
   * @param since the time on the line since which it is watched. Nodes that agree take the
   *     earliest, so it also identifies the line
   * @param certainSince the time on the line at which its probation ends
   * @param start the time on the line since which it is the reference, or was on probation. Unlike
   *     {@code since}, a return renews it
   */
  public record Line(long offset, long since, long certainSince, long start) {
    Line at(long newOffset) {
      return new Line(newOffset, since, certainSince, start);
    }

    boolean contains(long other) {
      return Math.abs(offset - other) <= ClusterClock.TOLERANCE_MICROS;
    }

    long age(long now) {
      return now + offset - since;
    }

    /** Adds the watch of another node, if that has the same line. */
    Line joined(Optional<Line> other) {
      return other
          .filter(it -> contains(it.offset) && it.since <= since)
          .map(
              it ->
                  new Line(
                      offset,
                      it.since,
                      Math.min(certainSince, it.certainSince),
                      it.since < since ? it.start : Math.max(start, it.start)))
          .orElse(this);
    }
  }

  /**
   * @param number counts the refutations, since their times do not order them
   */
  public record Refutation(long number, RevokedRange stretch) {
    Refutation merged(Refutation other) {
      if (number != other.number) {
        return number > other.number ? this : other;
      }
      return new Refutation(
          number,
          new RevokedRange(
              Math.min(stretch.firstMillis(), other.stretch.firstMillis()),
              Math.max(stretch.lastMillis(), other.stretch.lastMillis())));
    }
  }

  /** What another node takes over. */
  public record State(
      Optional<Line> line,
      Optional<Line> previous,
      Optional<Line> onProbation,
      Optional<Refutation> refutation) {
    static final State NONE =
        new State(Optional.empty(), Optional.empty(), Optional.empty(), Optional.empty());

    State shifted(long by) {
      return new State(
          line.map(it -> it.at(it.offset + by)),
          previous.map(it -> it.at(it.offset + by)),
          onProbation.map(it -> it.at(it.offset + by)),
          refutation);
    }
  }

  ClockBaseline() {}

  Optional<Line> line() {
    return line;
  }

  boolean contains(long offset) {
    return line.filter(it -> it.contains(offset)).isPresent();
  }

  Optional<RevokedRange> revokedRange() {
    return refutation.map(Refutation::stretch);
  }

  State state() {
    return new State(line, previous, onProbation, refutation);
  }

  /**
   * Returns whether the agreed time is on the reference line.
   *
   * @param now by the monotonic clock
   * @param agreed the line of the agreed time
   * @param others the states of the other nodes, on the own monotonic clock
   */
  boolean update(long now, OptionalLong agreed, List<State> others) {
    var known =
        others.stream()
            .flatMap(other -> other.line().stream())
            .sorted(Comparator.comparingLong(it -> -it.age(now)))
            .toList();
    if (line.isEmpty()) {
      line = known.stream().findFirst();
      if (line.isEmpty() && agreed.isPresent()) {
        var time = now + agreed.getAsLong();
        line = Optional.of(new Line(agreed.getAsLong(), time, time, time));
      }
      isTrusted = line.isPresent();
    }
    if (isTrusted) {
      certainUntil = now + line.orElseThrow().offset();
    }
    if (agreed.isPresent() && !contains(agreed.getAsLong())) {
      successor(now, agreed.getAsLong(), known, others).ifPresent(next -> change(now, next));
    }
    isTrusted = agreed.isPresent() && contains(agreed.getAsLong());
    if (isTrusted) {
      line = line.map(it -> it.at(agreed.getAsLong()));
      onProbation = Optional.empty();
      certainUntil = now + agreed.getAsLong();
    }
    others.forEach(this::learn);
    return isTrusted;
  }

  /** The line that replaces the reference now that the agreed time has left it, if any does. */
  private Optional<Line> successor(long now, long agreed, List<Line> known, List<State> others) {
    var own = line.orElseThrow();
    var time = now + agreed;
    var candidate =
        onProbation
            .filter(it -> it.contains(agreed))
            .map(it -> it.at(agreed))
            .orElse(new Line(agreed, time, time + SETTLING_TIME, time));
    for (var other : others) {
      candidate = candidate.joined(other.onProbation());
    }
    onProbation = Optional.of(candidate);
    // Nodes that have just started with wrong clocks must not convince one that saw the jump.
    var witnessed =
        known.stream()
            .filter(it -> it.contains(agreed))
            .filter(
                it -> it.since() == own.since() || it.age(now) >= Math.min(own.age(now), SETTLING_TIME))
            .findFirst();
    return previous
        .filter(it -> it.contains(agreed))
        .or(() -> witnessed)
        .or(() -> onProbation.filter(it -> time >= it.certainSince()))
        .map(it -> it.at(agreed));
  }

  private void change(long now, Line next) {
    var old = line.orElseThrow();
    line = Optional.of(next);
    previous = Optional.empty();
    if (next.since() == old.since()) {
      return; // It is the same line: the own monotonic clock has stood still.
    }
    if (next.age(now) <= old.age(now)) {
      previous = Optional.of(old);
      return;
    }
    line =
        Optional.of(
            new Line(next.offset(), next.since(), next.certainSince(), now + next.offset()));
    var skew = ClusterClock.MAX_SKEW.toMillis();
    var stretch = new RevokedRange(old.certainSince() / 1000 - skew, certainUntil / 1000 + skew);
    var number =
        refutation
            .map(it -> it.number() + (covers(it.stretch(), old.certainSince() / 1000) ? 0 : 1))
            .orElse(1L);
    add(new Refutation(number, stretch));
  }

  private static boolean covers(RevokedRange stretch, long millis) {
    return stretch.firstMillis() <= millis && millis <= stretch.lastMillis();
  }

  private void learn(State other) {
    other.refutation().ifPresent(this::add);
    if (other.line().filter(it -> contains(it.offset())).isPresent()) {
      line = line.map(it -> it.joined(other.line()));
      previous = previous.or(other::previous);
    }
  }

  private void add(Refutation next) {
    refutation = Optional.of(refutation.map(next::merged).orElse(next));
  }
}
