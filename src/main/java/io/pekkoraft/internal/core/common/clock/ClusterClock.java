package io.pekkoraft.internal.core.common.clock;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.pekkoraft.internal.core.common.clock.ClockBaseline.Baseline;
import io.pekkoraft.internal.core.common.util.ExtensionKey;
import io.pekkoraft.internal.core.common.util.SystemClock;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.stream.LongStream;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Extension;

/**
 * Tells a node what time it is, and whether that time can be trusted.
 *
 * <p>Raft needs no wall clock, but the event store does. It gives events timestamps and offsets,
 * restores to a point in time, expires old backups, and erases deleted data by a deadline.
 *
 * <p>The machine's wall clock is not good enough for that. If it were a year ahead for only a few
 * seconds, the archive would delete its backups as expired, and the offsets, which never go back,
 * would stay a year ahead. The monotonic clock does not jump, but it does not know the date. So
 * this class checks the wall clock twice:
 *
 * <ol>
 *   <li><b>Against the other nodes.</b> The nodes that store data are the <em>time sources</em>,
 *       and each node asks them for their wall clocks about once a second. The <em>cluster
 *       time</em> is this node's own wall clock if a majority of the sources is within 400 ms of
 *       it. Otherwise it is the median of the sources, if a majority is within 400 ms of that.
 *       Otherwise there is none. This overrules a minority of wrong clocks.
 *   <li><b>Against the monotonic clock.</b> Most clocks may jump together, for example after a
 *       fault of their NTP server, and a single JVM has no other node to ask. So {@link
 *       ClockBaseline} continues the earlier cluster time with the monotonic clock. The result is
 *       the <em>baseline time</em>. It follows a jump only when the new time has lasted for 15
 *       minutes.
 * </ol>
 *
 * <p>A reading is <em>trusted</em> if there is a cluster time, and it matches the baseline time.
 * Otherwise it is <em>uncertain</em>. Timestamps use the cluster time. Offsets, and other things
 * that can't be taken back, use the baseline time or require a trusted reading. For example, node A
 * of three nodes reads:
 *
 * <pre>
 * true time   clock of A, B, C      cluster time   baseline time   trusted
 * 10:00       10:00  10:00  10:00   10:00          10:00           yes
 * 10:01       13:01  10:01  10:01   10:01          10:01           yes: A is overruled
 * 10:02       13:02  10:02  07:02   none           10:02           no: no majority
 * 10:03       13:03  13:03  13:03   13:03          10:03           no: a jump
 * 10:04       10:04  10:04  10:04   10:04          10:04           yes
 * </pre>
 *
 * <p>If all nodes start together with the same wrong time, both checks pass, and the wrong time is
 * trusted. docs/internals/decisions/cluster.md lists these limits.
 *
 * <p>To compare clocks that were read at different moments, the code represents each by its
 * <em>origin</em>: its time minus this node's monotonic clock. The origin stays constant while a
 * clock runs normally, and changes when it jumps. Numbers are microseconds unless their names say
 * otherwise.
 *
 * <p>The class has no I/O and no timers. {@code ClockExchange} carries its messages, in the pattern
 * {@code sent = a.nanoTime(); report = b.report(); a.receive("b", sent, report)}. Thread-safe.
 */
public final class ClusterClock implements Extension {
  /** Trusted readings of one moment differ by less than this, on all nodes. */
  public static final Duration MAX_SKEW = Duration.ofSeconds(1);

  /** After a jump, the cluster time is trusted again once it has run this long without another. */
  public static final Duration SETTLING_TIME = Duration.ofMinutes(15);

  /**
   * Two clocks agree if they differ by at most this. Any two majorities share a clock, so the
   * cluster times of two nodes differ by at most twice this, which is below {@link #MAX_SKEW}.
   */
  static final long TOLERANCE_MICROS = 400_000;

  /** Older samples are dropped, because the monotonic clocks of two machines drift apart. */
  static final Duration MAX_SAMPLE_AGE = Duration.ofMinutes(1);

  /** For how long readings reuse a {@link Decision}, unless the wall clock jumps. */
  private static final long MAX_DECISION_AGE_MICROS = 100_000;

  /** For tests: the {@link #shiftWallClock} with which a node starts. */
  private static final String SHIFT_SETTING = "pekko-raft-clock-shift";

  /**
   * The two local clocks are read one after the other, so a smaller change of the origin is no
   * jump.
   */
  private static final long NOISE_MICROS = 1000;

  private static final int MAX_READ_ATTEMPTS = 8;

  private static final ExtensionKey<ClusterClock> ID = new ExtensionKey<>(ClusterClock::create);

  private final LongSupplier wallMicros;
  private final LongSupplier nanoTime;

  /** Is added to the wall clock; 0 except in tests. */
  private volatile long shiftMicros;

  /**
   * The latest result of {@link #decide}. Each write reads the time, mostly from here without a
   * lock.
   */
  private volatile Decision decision;

  // The remaining fields are guarded by this.

  private final ClockBaseline baseline = new ClockBaseline();

  /** The most useful recent reply of each source. All keys are in {@link #otherSources}. */
  private final Map<String, Sample> samples = new HashMap<>();

  /**
   * The time sources besides this node. Those that are down still count for the size of a majority.
   */
  private Set<String> otherSources = Set.of();

  /** Whether this node's own wall clock counts towards a majority. */
  private boolean isSource;

  /**
   * The monotonic time of the last suspected suspension. Replies to earlier requests are ignored.
   */
  private long samplesValidFrom = Long.MIN_VALUE;

  /** The monotonic time since which there is no cluster time; meaningless while there is one. */
  private long majorityMissedSince;

  /**
   * Timestamps that were trusted, and later proved wrong. For example, all clocks jump a day ahead,
   * are accepted after 15 minutes, and are then set back. Both bounds are inclusive, and are times
   * of the wrong clocks. The archive stores this record, so its components keep their names.
   */
  public record RevokedRange(long firstMillis, long lastMillis) {}

  /**
   * The reply of a time source.
   *
   * @param baselines the sender's current baseline, its previous one, and the candidate after a
   *     jump. Their origins are relative to the origin of the sender's wall clock, because its
   *     monotonic clock means nothing to the receiver
   */
  public record Report(long wallMicros, @JsonProperty("lines") ClockBaseline.State baselines) {}

  /**
   * A measurement of one wall clock. As in NTP, the source is assumed to have read it in the middle
   * of the round trip.
   *
   * @param sentAt the monotonic time of the request
   * @param origin the source's wall clock minus this node's monotonic clock
   * @param error by how much the origin may be wrong: half of the round trip
   * @param baselines those of the source, converted to this node's monotonic clock
   */
  private record Sample(long sentAt, long origin, long error, ClockBaseline.State baselines) {
    /** Only precise samples count, so that a slow reply never makes a correct clock look wrong. */
    boolean isPrecise() {
      return error <= TOLERANCE_MICROS / 2;
    }

    /** Whether this clock agrees with another origin, even if the whole error is against it. */
    boolean confirms(long other) {
      return Math.abs(origin - other) + error <= TOLERANCE_MICROS;
    }

    boolean isFresh(long now) {
      return now - sentAt <= MAX_SAMPLE_AGE.toNanos() / 1000;
    }
  }

  /**
   * The result of both checks. It holds corrections instead of times, so that it can be reused, and
   * so that a correct wall clock is passed on unchanged. {@link Moment} explains the other
   * components.
   *
   * @param madeAt by the monotonic clock
   * @param wallOrigin the origin of this node's wall clock at that moment
   * @param clusterCorrection is added to the wall clock to get {@link Moment#micros}
   * @param baselineCorrection is added to the wall clock to get the baseline time
   */
  private record Decision(
      long madeAt,
      long wallOrigin,
      long clusterCorrection,
      long baselineCorrection,
      long baselineStart,
      boolean hasMajority,
      boolean isTrusted,
      boolean isInitialized) {
    long wallMicros() {
      return madeAt + wallOrigin;
    }
  }

  /**
   * All that a node knows about one moment, in microseconds since 1970.
   *
   * @param wallMicros this node's own wall clock, unchecked
   * @param micros the cluster time, or the baseline time if there is none
   * @param baselineMicros the baseline time, or the best guess until there is a baseline
   * @param baselineStart the baseline time of the start or the jump that has led to the current
   *     baseline. It identifies the baseline in stored data, and bounds the true time of what was
   *     written before
   * @param hasMajority whether there is a cluster time
   * @param isTrusted whether there is a cluster time, and it matches the baseline time
   */
  public record Moment(
      long wallMicros,
      long micros,
      long baselineMicros,
      long baselineStart,
      boolean hasMajority,
      boolean isTrusted) {
    /** The {@link #baselineStart} of a node that has no baseline yet. */
    public static final long NO_BASELINE = 0;

    public ClockReading reading() {
      return new ClockReading(Math.floorDiv(micros, 1000), isTrusted);
    }
  }

  /**
   * The clock of a single JVM, which is its own only time source.
   *
   * @param wallMicros returns microseconds since 1970, and may jump in both directions
   */
  public ClusterClock(LongSupplier wallMicros, LongSupplier nanoTime) {
    this(wallMicros, nanoTime, true);
  }

  private ClusterClock(LongSupplier wallMicros, LongSupplier nanoTime, boolean isSource) {
    this.wallMicros = wallMicros;
    this.nanoTime = nanoTime;
    this.isSource = isSource;
    decide();
  }

  /** A clock that is uncertain until it knows its sources, and has heard a majority of them. */
  public static ClusterClock ofClusterNode(LongSupplier wallMicros, LongSupplier nanoTime) {
    return new ClusterClock(wallMicros, nanoTime, false);
  }

  /** The clock of a node. It is uncertain until the event store has called {@link #setSources}. */
  public static ClusterClock get(ActorSystem<?> system) {
    return ID.apply(system);
  }

  private static ClusterClock create(ActorSystem<?> system) {
    var machine = SystemClock.of(system);
    var clock = ofClusterNode(machine::wallMicros, machine::nanoTime);
    var config = system.settings().config();
    clock.shiftWallClock(
        config.hasPath(SHIFT_SETTING) ? config.getDuration(SHIFT_SETTING) : Duration.ZERO);
    return clock;
  }

  /** For tests: from now on, the wall clock of this node is wrong by so much. */
  public void shiftWallClock(Duration shift) {
    shiftMicros = shift.toMillis() * 1000;
  }

  /** The time for a timestamp, and whether it is trusted. */
  public ClockReading read() {
    return now().reading();
  }

  /** The baseline time since 1970, which ignores a jump until {@link #SETTLING_TIME} has passed. */
  public long baselineMicros() {
    return now().baselineMicros();
  }

  public Moment now() {
    var last = decision;
    var monotonic = monotonicMicros();
    var wall = wall();
    if (Math.abs(wall - monotonic - last.wallOrigin()) > NOISE_MICROS
        || monotonic - last.madeAt() > MAX_DECISION_AGE_MICROS) {
      last = decide();
      wall = last.wallMicros();
    }
    return new Moment(
        wall,
        wall + last.clusterCorrection(),
        wall + last.baselineCorrection(),
        last.baselineStart(),
        last.hasMajority(),
        last.isTrusted());
  }

  /**
   * The baseline time since which some running node has always had the current baseline; the
   * present if there is none yet. Monotonic clocks have measured the time since then, so it has
   * really passed. A rolling restart keeps this value, and a restart of all nodes resets it.
   */
  public synchronized long observedSinceMillis() {
    var now = decide();
    var present = now.wallMicros() + now.baselineCorrection();
    return Math.floorDiv(baseline.current().map(Baseline::observedSince).orElse(present), 1000);
  }

  /** The latest range of trusted timestamps that this or another running node has found wrong. */
  public synchronized Optional<RevokedRange> revokedRange() {
    decide();
    return baseline.revokedRange();
  }

  /**
   * Whether the node has a baseline, or has heard a majority of the sources. Until then, {@link
   * #baselineMicros} may be just its own unchecked wall clock.
   */
  public boolean isInitialized() {
    return decision.isInitialized();
  }

  /**
   * For how long there has been no cluster time, since the initialization; empty if there is one.
   */
  public synchronized Optional<Duration> withoutMajority() {
    var now = decide();
    return now.hasMajority()
        ? Optional.empty()
        : Optional.of(Duration.ofNanos(1000 * (now.madeAt() - majorityMissedSince)));
  }

  /**
   * Sets the nodes whose clocks count.
   *
   * @param others the names of the other storing nodes, also of those that are down
   * @param isSource whether this is a storing node
   */
  public synchronized void setSources(Set<String> others, boolean isSource) {
    this.otherSources = Set.copyOf(others);
    this.isSource = isSource;
    samples.keySet().retainAll(others);
    decide();
  }

  public long nanoTime() {
    return nanoTime.getAsLong();
  }

  public synchronized Report report() {
    var now = decide();
    return new Report(now.wallMicros(), baseline.state().shifted(-now.wallOrigin()));
  }

  /**
   * Takes a report that has just arrived.
   *
   * @param sentNanos the {@link #nanoTime} before the report was asked for
   */
  public synchronized void receive(String source, long sentNanos, Report report) {
    var now = decide().madeAt();
    var sentAt = Math.floorDiv(sentNanos, 1000);
    var error = (now - sentAt + 1) / 2;
    var origin = report.wallMicros() - (sentAt + error);
    var sample = new Sample(sentAt, origin, error, report.baselines().shifted(origin));
    if (otherSources.contains(source) && sentAt >= samplesValidFrom) {
      samples.merge(source, sample, ClusterClock::moreUseful);
      decide();
    }
  }

  /** Prefers the newer sample, unless it is imprecise and does not contradict a precise one. */
  private static Sample moreUseful(Sample old, Sample next) {
    var isConsistent = Math.abs(old.origin() - next.origin()) <= old.error() + next.error();
    return next.sentAt() < old.sentAt() || old.isPrecise() && !next.isPrecise() && isConsistent
        ? old
        : next;
  }

  /** Runs the two checks that the class comment describes, and caches the result. */
  private synchronized Decision decide() {
    var own = ownSample();
    var now = own.sentAt();
    if (decision != null
        && own.origin() - decision.wallOrigin() > TOLERANCE_MICROS
        && !baseline.matches(own.origin())) {
      // Either the wall clock has jumped ahead, or the monotonic clock has stood still while the
      // machine was suspended. In the second case all samples are wrong, so the node asks again.
      samples.clear();
      samplesValidFrom = now;
    }
    samples.values().removeIf(sample -> !sample.isFresh(now));
    var precise = samples.values().stream().filter(Sample::isPrecise).toList();
    var clusterOrigin =
        LongStream.concat(LongStream.of(own.origin()), median(precise, own).stream())
            .filter(origin -> isConfirmed(origin, precise, own))
            .findFirst();
    var isTrusted =
        baseline.update(now, clusterOrigin, precise.stream().map(Sample::baselines).toList());
    long baselineOrigin =
        baseline.current().map(Baseline::origin).orElseGet(() -> guessOrigin(own));
    if (decision == null || decision.hasMajority() || !decision.isInitialized()) {
      majorityMissedSince = now;
    }
    decision =
        new Decision(
            now,
            own.origin(),
            clusterOrigin.orElse(baselineOrigin) - own.origin(),
            baselineOrigin - own.origin(),
            baseline.current().map(Baseline::start).orElse(Moment.NO_BASELINE),
            clusterOrigin.isPresent(),
            isTrusted,
            baseline.current().isPresent() || isMajority(samples.size() + (isSource ? 1 : 0)));
    return decision;
  }

  /** The most likely origin while there is no baseline. Even imprecise samples count here. */
  private long guessOrigin(Sample own) {
    var all = List.copyOf(samples.values());
    var agreeing =
        all.stream()
            .filter(it -> Math.abs(it.origin() - own.origin()) - it.error() <= TOLERANCE_MICROS);
    return isMajority(agreeing.count() + (isSource ? 1 : 0))
        ? own.origin()
        : median(all, own).orElse(own.origin());
  }

  /**
   * Reads both local clocks, and retries if the thread paused in between, which would look like a
   * jump.
   */
  private Sample ownSample() {
    for (var attempt = 1; ; attempt++) {
      var before = monotonicMicros();
      var wall = wall();
      var after = monotonicMicros();
      if (after - before <= NOISE_MICROS / 2 || attempt == MAX_READ_ATTEMPTS) {
        return new Sample(after, wall - after, 0, ClockBaseline.State.NONE);
      }
    }
  }

  /**
   * The median origin of the sources. Of two in the middle it takes the earlier one, because a time
   * that is too late would move the offsets ahead for good.
   */
  private OptionalLong median(List<Sample> others, Sample own) {
    var origins =
        LongStream.concat(
                others.stream().mapToLong(Sample::origin),
                isSource ? LongStream.of(own.origin()) : LongStream.empty())
            .sorted()
            .toArray();
    return origins.length == 0
        ? OptionalLong.empty()
        : OptionalLong.of(origins[(origins.length - 1) / 2]);
  }

  private boolean isConfirmed(long origin, List<Sample> others, Sample own) {
    return isMajority(
        others.stream().filter(sample -> sample.confirms(origin)).count()
            + (isSource && own.confirms(origin) ? 1 : 0));
  }

  private boolean isMajority(long votes) {
    return 2 * votes > otherSources.size() + (isSource ? 1 : 0);
  }

  private long wall() {
    return wallMicros.getAsLong() + shiftMicros;
  }

  private long monotonicMicros() {
    return Math.floorDiv(nanoTime.getAsLong(), 1000);
  }
}
