package io.pekkoraft.internal.common.clock;

import io.pekkoraft.internal.common.util.SystemClock;
import io.pekkoraft.internal.common.util.ExtensionKey;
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
 * A node's view of the time. It has no I/O and no timers. Thread-safe.
 *
 * <p>The <em>agreed time</em> is the own wall clock if a majority of the voters confirms it, and
 * otherwise their median if a majority confirms that. {@link ClockBaseline} compares it with the
 * monotonic clock. A reading is certain if there is an agreed time, and it is on that line.
 *
 * <p>One exchange is {@code sent = a.nanoTime(); report = b.report(); a.receive("b", sent,
 * report)}. Each node should have one with each other voter about once a second.
 */
public final class ClusterClock implements Extension {
  /** Certain readings of one moment differ by less than this, on all nodes. */
  public static final Duration MAX_SKEW = Duration.ofSeconds(1);

  /** How long the agreed time must be steady after a jump until it is certain again. */
  public static final Duration SETTLING_TIME = Duration.ofMinutes(15);

  /** Two majorities share a clock, so two agreed times differ by at most twice this. */
  static final long TOLERANCE_MICROS = 400_000;

  /** An older sample has no vote: monotonic clocks drift apart. */
  static final Duration MAX_SAMPLE_AGE = Duration.ofMinutes(1);

  /** A reading uses the last decision, unless that is so old, or the wall clock has so moved. */
  private static final long DECISION_MICROS = 100_000;

  /** For tests: the {@link #shiftWallClock} with which a node starts. */
  private static final String SHIFT = "pekko-raft-clock-shift";

  private static final long NOISE_MICROS = 1000;
  private static final int MAX_ATTEMPTS = 8;

  private static final ExtensionKey<ClusterClock> ID = new ExtensionKey<>(ClusterClock::create);

  private final LongSupplier wallMicros;
  private final LongSupplier nanoTime;
  private volatile long shiftMicros;
  private volatile Decision decision;

  // Guarded by this.
  private final ClockBaseline reference = new ClockBaseline();
  private final Map<String, Sample> samples = new HashMap<>();
  private Set<String> otherVoters = Set.of();
  private boolean isVoter;
  private long samplesValidFrom = Long.MIN_VALUE;
  private long majorityMissedSince;

  /** The readings from first to last, by a line that was called certain and then found wrong. */
  public record RevokedRange(long firstMillis, long lastMillis) {}

  /** What a node tells another. Its lines are relative to its wall clock. */
  public record Report(long wallMicros, ClockBaseline.State lines) {}

  /**
   * A report, placed on the own monotonic clock.
   *
   * @param line the other's wall clock minus the own monotonic clock
   * @param error half of the round trip
   */
  private record Sample(long sent, long line, long error, ClockBaseline.State lines) {
    boolean isPrecise() {
      return error <= TOLERANCE_MICROS / 2;
    }

    boolean confirms(long other) {
      return Math.abs(line - other) + error <= TOLERANCE_MICROS;
    }

    boolean isFresh(long now) {
      return now - sent <= MAX_SAMPLE_AGE.toNanos() / 1000;
    }
  }

  /** The corrections are added to the wall clock, so that a right one keeps its precision. */
  private record Decision(
      long madeAt,
      long wallLine,
      long correction,
      long steadyCorrection,
      long baselineStart,
      boolean hasMajority,
      boolean isTrusted,
      boolean isInitialized) {}

  /**
   * All that a node knows about one moment, in microseconds since 1970.
   *
   * @param micros the agreed time, or else {@code baselineMicros}
   * @param baselineMicros the time on the reference line
   * @param baselineStart the time on that line when it became the reference, or its probation began.
   *     All readings by other lines were earlier
   * @param hasMajority whether there is an agreed time
   */
  public record Moment(
      long wallMicros,
      long micros,
      long baselineMicros,
      long baselineStart,
      boolean hasMajority,
      boolean isTrusted) {
    /** The {@link #baselineStart} while there is no line. */
    public static final long NO_BASELINE = 0;

    public ClockReading reading() {
      return new ClockReading(Math.floorDiv(micros, 1000), isTrusted);
    }
  }

  /**
   * The clock of one JVM, which is its only voter.
   *
   * @param wallMicros returns microseconds since 1970, and may jump in both directions
   */
  public ClusterClock(LongSupplier wallMicros, LongSupplier nanoTime) {
    this(wallMicros, nanoTime, true);
  }

  private ClusterClock(LongSupplier wallMicros, LongSupplier nanoTime, boolean isVoter) {
    this.wallMicros = wallMicros;
    this.nanoTime = nanoTime;
    this.isVoter = isVoter;
    decide();
  }

  /** A clock that is uncertain until it knows the voters, and has heard a majority of them. */
  public static ClusterClock ofClusterNode(LongSupplier wallMicros, LongSupplier nanoTime) {
    return new ClusterClock(wallMicros, nanoTime, false);
  }

  /** The clock of a node. It is uncertain until the event store has told it the voters. */
  public static ClusterClock get(ActorSystem<?> system) {
    return ID.apply(system);
  }

  private static ClusterClock create(ActorSystem<?> system) {
    var machine = SystemClock.of(system);
    var clock = ofClusterNode(machine::wallMicros, machine::nanoTime);
    var config = system.settings().config();
    clock.shiftWallClock(config.hasPath(SHIFT) ? config.getDuration(SHIFT) : Duration.ZERO);
    return clock;
  }

  /** For tests: from now on, the wall clock of this node is wrong by so much. */
  public void shiftWallClock(Duration shift) {
    shiftMicros = shift.toMillis() * 1000;
  }

  public ClockReading read() {
    return now().reading();
  }

  /** The time on the reference line, which a jump does not move before its probation ends. */
  public long baselineMicros() {
    return now().baselineMicros();
  }

  public Moment now() {
    var last = decision;
    var monotonic = monotonicMicros();
    var wall = wall();
    if (Math.abs(wall - monotonic - last.wallLine()) > NOISE_MICROS
        || monotonic - last.madeAt() > DECISION_MICROS) {
      last = decide();
      wall = last.madeAt() + last.wallLine();
    }
    return new Moment(
        wall,
        wall + last.correction(),
        wall + last.steadyCorrection(),
        last.baselineStart(),
        last.hasMajority(),
        last.isTrusted());
  }

  /**
   * The time on the reference line since which the monotonic clocks of this or of agreeing nodes
   * have watched that line without a break. The present, while there is no line.
   */
  public synchronized long observedSinceMillis() {
    var now = decide();
    var present = now.madeAt() + now.wallLine() + now.steadyCorrection();
    return Math.floorDiv(reference.line().map(ClockBaseline.Line::since).orElse(present), 1000);
  }

  /** The latest stretch that this or another running node has found wrong. */
  public synchronized Optional<RevokedRange> revokedRange() {
    decide();
    return reference.revokedRange();
  }

  /** Whether {@link #baselineMicros} rests on a line, or on the clocks of a majority. */
  public boolean isInitialized() {
    return decision.isInitialized();
  }

  /** For how long an informed clock has had no agreed time; empty if it has one. */
  public synchronized Optional<Duration> withoutMajority() {
    var now = decide();
    return now.hasMajority()
        ? Optional.empty()
        : Optional.of(Duration.ofNanos(1000 * (now.madeAt() - majorityMissedSince)));
  }

  /**
   * @param others the names of the other storing nodes, also of those that are down
   * @param isVoter whether this is a storing node
   */
  public synchronized void setSources(Set<String> others, boolean isVoter) {
    this.otherVoters = Set.copyOf(others);
    this.isVoter = isVoter;
    samples.keySet().retainAll(others);
    decide();
  }

  public long nanoTime() {
    return nanoTime.getAsLong();
  }

  public synchronized Report report() {
    var now = decide();
    return new Report(now.madeAt() + now.wallLine(), reference.state().shifted(-now.wallLine()));
  }

  /**
   * Takes a report that has just arrived.
   *
   * @param sentNanos the {@link #nanoTime} before the report was asked for
   */
  public synchronized void receive(String voter, long sentNanos, Report report) {
    var now = decide().madeAt();
    var sent = Math.floorDiv(sentNanos, 1000);
    var error = (now - sent + 1) / 2;
    var line = report.wallMicros() - (sent + error);
    var sample = new Sample(sent, line, error, report.lines().shifted(line));
    if (otherVoters.contains(voter) && sent >= samplesValidFrom) {
      samples.merge(voter, sample, ClusterClock::better);
      decide();
    }
  }

  /** A slow reply says little, unless it contradicts the last one. */
  private static Sample better(Sample old, Sample next) {
    var isConsistent = Math.abs(old.line() - next.line()) <= old.error() + next.error();
    return next.sent() < old.sent() || old.isPrecise() && !next.isPrecise() && isConsistent
        ? old
        : next;
  }

  private synchronized Decision decide() {
    var own = ownSample();
    var now = own.sent();
    if (decision != null
        && own.line() - decision.wallLine() > TOLERANCE_MICROS
        && !reference.contains(own.line())) {
      // Perhaps the monotonic clock has stood still instead, which makes all samples wrong.
      samples.clear();
      samplesValidFrom = now;
    }
    samples.values().removeIf(sample -> !sample.isFresh(now));
    var precise = samples.values().stream().filter(Sample::isPrecise).toList();
    var agreed =
        LongStream.concat(LongStream.of(own.line()), median(precise, own).stream())
            .filter(line -> isConfirmed(line, precise, own))
            .findFirst();
    var isTrusted = reference.update(now, agreed, precise.stream().map(Sample::lines).toList());
    long steady = reference.line().map(ClockBaseline.Line::offset).orElseGet(() -> guess(own));
    if (decision == null || decision.hasMajority() || !decision.isInitialized()) {
      majorityMissedSince = now;
    }
    decision =
        new Decision(
            now,
            own.line(),
            agreed.orElse(steady) - own.line(),
            steady - own.line(),
            reference.line().map(ClockBaseline.Line::start).orElse(Moment.NO_BASELINE),
            agreed.isPresent(),
            isTrusted,
            reference.line().isPresent() || isMajority(samples.size() + (isVoter ? 1 : 0)));
    return decision;
  }

  /** The best line before there is a reference. Slow replies count here. */
  private long guess(Sample own) {
    var all = List.copyOf(samples.values());
    var agreeing =
        all.stream()
            .filter(it -> Math.abs(it.line() - own.line()) - it.error() <= TOLERANCE_MICROS);
    return isMajority(agreeing.count() + (isVoter ? 1 : 0))
        ? own.line()
        : median(all, own).orElse(own.line());
  }

  /** A pause of the thread between the two clocks must not look like a jump. */
  private Sample ownSample() {
    for (var attempt = 1; ; attempt++) {
      var before = monotonicMicros();
      var wall = wall();
      var after = monotonicMicros();
      if (after - before <= NOISE_MICROS / 2 || attempt == MAX_ATTEMPTS) {
        return new Sample(after, wall - after, 0, ClockBaseline.State.NONE);
      }
    }
  }

  /** Of two in the middle, the earlier one: offsets that are ahead stay so. */
  private OptionalLong median(List<Sample> others, Sample own) {
    var lines =
        LongStream.concat(
                others.stream().mapToLong(Sample::line),
                isVoter ? LongStream.of(own.line()) : LongStream.empty())
            .sorted()
            .toArray();
    return lines.length == 0
        ? OptionalLong.empty()
        : OptionalLong.of(lines[(lines.length - 1) / 2]);
  }

  private boolean isConfirmed(long line, List<Sample> others, Sample own) {
    return isMajority(
        others.stream().filter(sample -> sample.confirms(line)).count()
            + (isVoter && own.confirms(line) ? 1 : 0));
  }

  private boolean isMajority(long votes) {
    return 2 * votes > otherVoters.size() + (isVoter ? 1 : 0);
  }

  private long wall() {
    return wallMicros.getAsLong() + shiftMicros;
  }

  private long monotonicMicros() {
    return Math.floorDiv(nanoTime.getAsLong(), 1000);
  }
}
