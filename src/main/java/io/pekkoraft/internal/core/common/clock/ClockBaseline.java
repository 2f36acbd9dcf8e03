package io.pekkoraft.internal.core.common.clock;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.pekkoraft.internal.core.common.clock.ClusterClock.RevokedRange;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Detects jumps of the cluster time, and decides when to accept one. Read {@link ClusterClock}
 * first.
 *
 * <p>While time passes normally, the cluster time minus the monotonic clock is constant. That
 * difference is its <em>origin</em>, and the <em>baseline</em> is the origin that the node has
 * accepted. If the two differ by more than 400 ms, the cluster time has jumped.
 *
 * <p>A jump is either a fault or the correction of an earlier fault, and both look the same.
 * Accepting it at once would let a short fault do lasting harm. Never accepting it would keep a
 * wrong time forever. So the new origin is only a <em>candidate</em> until it has lasted for 15
 * minutes. For example, all clocks jump three hours ahead at 10:00:
 *
 * <ul>
 *   <li>If they are set back at 10:05, the candidate is dropped. No wrong reading was trusted.
 *   <li>Otherwise the candidate becomes the baseline at 10:15, and the readings from 13:15 on are
 *       trusted.
 *   <li>If the clocks are then set back at 11:00, they match the previous baseline, which is
 *       trusted again at once. The readings from 13:15 to 14:00 are <em>revoked</em>.
 * </ul>
 *
 * <p>Nothing is stored on disk, because a monotonic clock ends with its process. Instead, the nodes
 * exchange their {@link State}, so a restarted node continues with what the others know.
 *
 * <p>Numbers are microseconds, and {@code now} is always the monotonic clock. Not thread-safe.
 */
public final class ClockBaseline {
  private static final long SETTLING_MICROS = ClusterClock.SETTLING_TIME.toNanos() / 1000;

  /** Empty until there is a cluster time, or another node reports a baseline. Never empty again. */
  private Optional<Baseline> current = Optional.empty();

  /** The baseline before the last accepted jump, to which the clocks may still return. */
  private Optional<Baseline> previous = Optional.empty();

  /** The origin to which the cluster time has jumped. Always empty while the time is trusted. */
  private Optional<Baseline> candidate = Optional.empty();

  /** The latest revocation that this node has made or heard of. */
  private Optional<Revocation> revocation = Optional.empty();

  /** The baseline time up to which readings may have been trusted. A revocation ends there. */
  private long trustedUntil;

  /** The result of the last {@link #update}. */
  private boolean isTrusted;

  /**
   * An origin with its history. The three times are counted by this baseline, since 1970.
   *
   * @param origin is added to the monotonic clock to get the time
   * @param observedSince when a node first saw this origin. Nodes that agree take the earliest
   *     value, so it also identifies the baseline among them
   * @param trustedSince when its settling time ends. The first baseline after a start has none
   * @param start equal to {@code observedSince}, unless the clocks have left this baseline for
   *     another and returned: then the time of that return
   */
  public record Baseline(
      @JsonProperty("offset") long origin,
      @JsonProperty("since") long observedSince,
      @JsonProperty("certainSince") long trustedSince,
      long start) {
    Baseline withOrigin(long newOrigin) {
      return new Baseline(newOrigin, observedSince, trustedSince, start);
    }

    Baseline restartedAt(long now) {
      return new Baseline(origin, observedSince, trustedSince, now + origin);
    }

    boolean matches(long other) {
      return Math.abs(origin - other) <= ClusterClock.TOLERANCE_MICROS;
    }

    long age(long now) {
      return now + origin - observedSince;
    }

    /**
     * Takes over the history of another node that has seen the same origin for at least as long.
     */
    Baseline mergedWith(Optional<Baseline> other) {
      return other
          .filter(it -> matches(it.origin) && it.observedSince <= observedSince)
          .map(
              it ->
                  new Baseline(
                      origin,
                      it.observedSince,
                      Math.min(trustedSince, it.trustedSince),
                      it.observedSince < observedSince ? it.start : Math.max(start, it.start)))
          .orElse(this);
    }
  }

  /**
   * A revoked range, as the nodes pass it on.
   *
   * @param number rises with each revocation. The ranges hold wrong times, so they can't tell which
   *     is the latest
   */
  public record Revocation(long number, @JsonProperty("stretch") RevokedRange range) {
    Revocation mergedWith(Revocation other) {
      if (number != other.number) {
        return number > other.number ? this : other;
      }
      return new Revocation(
          number,
          new RevokedRange(
              Math.min(range.firstMillis(), other.range.firstMillis()),
              Math.max(range.lastMillis(), other.range.lastMillis())));
    }
  }

  /** The fields of this class that a node reports to the others. */
  public record State(
      @JsonProperty("line") Optional<Baseline> current,
      Optional<Baseline> previous,
      @JsonProperty("onProbation") Optional<Baseline> candidate,
      @JsonProperty("refutation") Optional<Revocation> revocation) {
    static final State NONE =
        new State(Optional.empty(), Optional.empty(), Optional.empty(), Optional.empty());

    /** Converts all origins to another clock, by adding the difference between the two. */
    State shifted(long by) {
      return new State(
          current.map(it -> it.withOrigin(it.origin + by)),
          previous.map(it -> it.withOrigin(it.origin + by)),
          candidate.map(it -> it.withOrigin(it.origin + by)),
          revocation);
    }
  }

  ClockBaseline() {}

  Optional<Baseline> current() {
    return current;
  }

  boolean matches(long origin) {
    return current.filter(it -> it.matches(origin)).isPresent();
  }

  Optional<RevokedRange> revokedRange() {
    return revocation.map(Revocation::range);
  }

  State state() {
    return new State(current, previous, candidate, revocation);
  }

  /**
   * Takes the latest measurements, and returns whether the time is trusted.
   *
   * @param clusterOrigin the origin of the cluster time; empty if no majority agrees
   * @param others the states of the other nodes, converted to this node's monotonic clock
   */
  boolean update(long now, OptionalLong clusterOrigin, List<State> others) {
    var oldestFirst =
        others.stream()
            .flatMap(other -> other.current().stream())
            .sorted(Comparator.comparingLong(it -> -it.age(now)))
            .toList();
    if (current.isEmpty()) {
      // The others come first: they may have seen a jump that happened before this node started.
      current = oldestFirst.stream().findFirst();
      if (current.isEmpty() && clusterOrigin.isPresent()) {
        var time = now + clusterOrigin.getAsLong();
        current = Optional.of(new Baseline(clusterOrigin.getAsLong(), time, time, time));
      }
      isTrusted = current.isPresent();
    }
    if (isTrusted) {
      trustedUntil = now + current.orElseThrow().origin();
    }
    if (clusterOrigin.isPresent() && !matches(clusterOrigin.getAsLong())) {
      replacement(now, clusterOrigin.getAsLong(), oldestFirst, others)
          .ifPresent(next -> switchTo(now, next));
    }
    isTrusted = clusterOrigin.isPresent() && matches(clusterOrigin.getAsLong());
    if (isTrusted) {
      // Follows drift, and the small corrections of NTP.
      current = current.map(it -> it.withOrigin(clusterOrigin.getAsLong()));
      candidate = Optional.empty();
      trustedUntil = now + clusterOrigin.getAsLong();
    }
    others.forEach(this::learnFrom);
    return isTrusted;
  }

  /**
   * Updates the candidate after a jump, and returns the baseline to switch to, if there is one yet.
   * That is the first of these that matches the cluster time:
   *
   * <ol>
   *   <li>the previous baseline;
   *   <li>the baseline of another node, if it is at least as old as this node's or as the settling
   *       time, or is the very one that this node had before it was suspended;
   *   <li>the candidate, once its settling time has ended.
   * </ol>
   */
  private Optional<Baseline> replacement(
      long now, long clusterOrigin, List<Baseline> oldestFirst, List<State> others) {
    var own = current.orElseThrow();
    var time = now + clusterOrigin;
    var settling =
        candidate
            .filter(it -> it.matches(clusterOrigin))
            .map(it -> it.withOrigin(clusterOrigin))
            .orElse(new Baseline(clusterOrigin, time, time + SETTLING_MICROS, time));
    for (var other : others) {
      settling = settling.mergedWith(other.candidate());
    }
    candidate = Optional.of(settling);
    // Nodes that have just started with wrong clocks must not convince one that saw the jump.
    var established =
        oldestFirst.stream()
            .filter(it -> it.matches(clusterOrigin))
            .filter(
                it ->
                    it.observedSince() == own.observedSince()
                        || it.age(now) >= Math.min(own.age(now), SETTLING_MICROS))
            .findFirst();
    return previous
        .filter(it -> it.matches(clusterOrigin))
        .or(() -> established)
        .or(() -> candidate.filter(it -> time >= it.trustedSince()))
        .map(it -> it.withOrigin(clusterOrigin));
  }

  private void switchTo(long now, Baseline next) {
    var old = current.orElseThrow();
    current = Optional.of(next);
    previous = Optional.empty();
    if (next.observedSince() == old.observedSince()) {
      return; // It is the same baseline: only this node's monotonic clock has stood still.
    }
    if (next.age(now) <= old.age(now)) {
      previous = Optional.of(old); // The jump is accepted, but the clocks may still return.
    } else {
      // The clocks have returned to an older baseline, so the one in between was wrong.
      current = Optional.of(next.restartedAt(now));
      revoke(old);
    }
  }

  /**
   * Revokes the readings of a baseline. If another node has done so already, the two ranges merge.
   */
  private void revoke(Baseline old) {
    var skew = ClusterClock.MAX_SKEW.toMillis();
    var range = new RevokedRange(old.trustedSince() / 1000 - skew, trustedUntil / 1000 + skew);
    var number =
        revocation
            .map(it -> it.number() + (covers(it.range(), old.trustedSince() / 1000) ? 0 : 1))
            .orElse(1L);
    remember(new Revocation(number, range));
  }

  private static boolean covers(RevokedRange range, long millis) {
    return range.firstMillis() <= millis && millis <= range.lastMillis();
  }

  private void learnFrom(State other) {
    other.revocation().ifPresent(this::remember);
    if (other.current().filter(it -> matches(it.origin())).isPresent()) {
      current = current.map(it -> it.mergedWith(other.current()));
      previous = previous.or(other::previous);
    }
  }

  private void remember(Revocation next) {
    revocation = Optional.of(revocation.map(next::mergedWith).orElse(next));
  }
}
