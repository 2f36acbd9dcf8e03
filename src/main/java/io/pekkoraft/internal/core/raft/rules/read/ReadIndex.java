package io.pekkoraft.internal.core.raft.rules.read;

import io.pekkoraft.LogIndex;
import io.pekkoraft.internal.core.common.util.Invariant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.ToIntFunction;

/**
 * Tracks the pending reads of the ReadIndex protocol, which provides linearizable reads without
 * appending to the log (thesis §6.4). A read cannot simply be answered from the local state,
 * because a newer leader may have committed writes that this peer has not seen.
 *
 * <p>Each read first waits for a <em>round</em> that starts after the read has arrived. On a
 * leader, this is a heartbeat round, in which the replies of a quorum prove that no newer leader
 * had been elected when the read arrived. On a follower, a round is a request to the leader for the
 * read index. The read then waits until the peer has applied the log through the read index, which
 * is at least the commit index at the start of the round.
 *
 * <p>All reads that arrive between the starts of two consecutive rounds share the later round.
 *
 * @param <T> the type of a read, or of a list of reads that have arrived together
 */
public final class ReadIndex<T> {
  /**
   * The number of waiting reads at which an additional round is started while an earlier round is
   * still in progress. The value is a break-even point: if the peers run in separate processes, one
   * round costs about as much CPU time as this many reads.
   */
  static final int READS_PER_EXTRA_ROUND = 64;

  private final int maxRounds;
  private final ToIntFunction<T> countOf;
  private final Deque<Round<T>> rounds = new ArrayDeque<>();
  private final Deque<Confirmed<T>> confirmed = new ArrayDeque<>();
  private List<T> waiting = new ArrayList<>();
  private long lastRound;
  private int size;
  private int waitingCount;

  private record Round<T>(long number, List<T> reads) {}

  private record Confirmed<T>(LogIndex index, List<T> reads) {}

  /**
   * Creates an instance without pending reads.
   *
   * @param maxRounds the maximum number of rounds that may be in progress at the same time
   * @param countOf returns the number of reads in an element
   */
  public ReadIndex(int maxRounds, ToIntFunction<T> countOf) {
    this.countOf = countOf;
    this.maxRounds = maxRounds;
  }

  /** The number of pending reads. */
  public int size() {
    return size;
  }

  /** The number of reads that wait for the next round. */
  public int waiting() {
    return waitingCount;
  }

  public void add(T read) {
    waiting.add(read);
    var count = countOf.applyAsInt(read);
    waitingCount += count;
    size += count;
  }

  /**
   * Returns true if the caller should start a round now. This is the case if reads are waiting and
   * no round is in progress, or if enough reads are waiting to justify an additional round and the
   * limit on rounds allows it.
   */
  public boolean needsRound() {
    return rounds.isEmpty()
        ? !waiting.isEmpty()
        : waitingCount >= READS_PER_EXTRA_ROUND && rounds.size() < maxRounds;
  }

  public boolean isRoundInProgress() {
    return !rounds.isEmpty();
  }

  /** Returns the number of the most recently started round. */
  public long lastRound() {
    return lastRound;
  }

  /**
   * Starts a round for all waiting reads.
   *
   * @param number the number of the leader's heartbeat round, or of the follower's request to its
   *     leader
   */
  public void begin(long number) {
    Invariant.check(
        rounds.isEmpty() || number > lastRound,
        "round %d must follow round %d, which is in progress",
        number,
        lastRound);
    lastRound = number;
    rounds.addLast(new Round<>(number, waiting));
    waiting = new ArrayList<>();
    waitingCount = 0;
  }

  /**
   * Records that the round {@code number} and all earlier ones have been confirmed.
   *
   * @param index the read index, which must be applied before the reads are answered. It is at
   *     least the commit index at the start of the round
   */
  public void confirmed(long number, LogIndex index) {
    while (isRoundInProgress() && number >= rounds.peekFirst().number()) {
      confirmed.addLast(new Confirmed<>(index, rounds.removeFirst().reads()));
    }
  }

  /**
   * Records that all entries through {@code index} have been applied. Removes the confirmed reads
   * whose read index has now been reached, and passes each of them to {@code answer}.
   */
  public void applied(LogIndex index, Consumer<T> answer) {
    while (!confirmed.isEmpty() && index.isAtLeast(confirmed.peekFirst().index())) {
      for (var read : confirmed.removeFirst().reads()) {
        size -= countOf.applyAsInt(read);
        answer.accept(read);
      }
    }
  }

  /** Removes and returns the pending reads that match {@code filter}. All rounds continue. */
  public List<T> remove(Predicate<T> filter) {
    var removed = new ArrayList<T>();
    Predicate<T> collect = read -> filter.test(read) && removed.add(read);
    confirmed.forEach(batch -> batch.reads().removeIf(collect));
    rounds.forEach(round -> round.reads().removeIf(collect));
    waiting.removeIf(collect);
    waitingCount = waiting.stream().mapToInt(countOf).sum();
    size -= removed.stream().mapToInt(countOf).sum();
    return removed;
  }

  /**
   * Removes all pending reads and passes each of them to {@code refuse}, so that the caller can
   * reject it.
   */
  public void abandon(Consumer<T> refuse) {
    confirmed.forEach(batch -> batch.reads().forEach(refuse));
    rounds.forEach(round -> round.reads().forEach(refuse));
    waiting.forEach(refuse);
    confirmed.clear();
    rounds.clear();
    waiting = new ArrayList<>();
    waitingCount = 0;
    size = 0;
  }
}
