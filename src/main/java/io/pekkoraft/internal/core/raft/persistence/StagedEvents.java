package io.pekkoraft.internal.core.raft.persistence;

import io.pekkoraft.LogIndex;
import io.pekkoraft.internal.core.raft.persistence.PeerEvent.EntriesAppended;
import io.pekkoraft.internal.core.raft.persistence.PeerEvent.LogTruncated;
import io.pekkoraft.internal.core.raft.persistence.PeerEvent.TermStarted;
import io.pekkoraft.internal.core.raft.persistence.PeerEvent.VoteCast;
import io.pekkoraft.internal.core.raft.rules.log.EntryBatch;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;

/**
 * The queue of {@link PeerEvent}s (changes to a peer's persistent state) that are waiting for
 * {@link PeerEventWriter} to write them to the journal. Events are numbered from 1, in the order in
 * which they are added.
 *
 * <p>Events are merged before they are written, so that the journal stores fewer of them.
 * Consecutive small {@code EntriesAppended} events of the same write become one event, and a {@code
 * VoteCast} replaces a directly preceding {@code TermStarted} of the same term.
 */
final class StagedEvents {
  /** Entries of this size are not merged, because copying them costs more than one more event. */
  static final int LARGE_BYTES = 16 * 1024;

  private final Deque<Staged> waiting = new ArrayDeque<>();
  private long lastNumber;
  private long bytes;

  private record Staged(long number, PeerEvent event) {
    int size() {
      return event instanceof EntriesAppended appended ? appended.entries().packed().size() : 0;
    }
  }

  /**
   * The events of one write to the journal.
   *
   * @param lastEventNumber the number of the last event in the write
   */
  record NextWrite(List<PeerEvent> events, long lastEventNumber) {}

  void add(PeerEvent event) {
    lastNumber++;
    if (event instanceof VoteCast vote
        && !waiting.isEmpty()
        && waiting.peekLast().event() instanceof TermStarted started
        && started.term().equals(vote.term())) {
      waiting.removeLast();
    }
    var staged = new Staged(lastNumber, event);
    waiting.addLast(staged);
    bytes += staged.size();
  }

  /**
   * Applies the waiting truncations to a log that ends at {@code last}, and returns its new last
   * index.
   */
  LogIndex lastIndexAfterTruncations(LogIndex last) {
    var lastKeptIndex = last;
    for (var staged : waiting) {
      if (staged.event() instanceof LogTruncated truncated) {
        lastKeptIndex = lastKeptIndex.min(truncated.first().previous());
      }
    }
    return lastKeptIndex;
  }

  boolean isEmpty() {
    return waiting.isEmpty();
  }

  long lastNumber() {
    return lastNumber;
  }

  /** Returns the size in bytes of the log entries in the waiting events. */
  long bytes() {
    return bytes;
  }

  /**
   * Removes and returns the oldest events, containing at most {@code maxBytes} of log entries in
   * total. The first event is included even if it exceeds that limit.
   */
  NextWrite take(long maxBytes) {
    var events = new ArrayList<PeerEvent>();
    var consecutiveAppends = new ArrayList<EntriesAppended>();
    var size = 0L;
    var lastEventNumber = 0L;
    while (!waiting.isEmpty()
        && (lastEventNumber == 0 || size + waiting.peekFirst().size() <= maxBytes)) {
      var staged = waiting.removeFirst();
      size += staged.size();
      lastEventNumber = staged.number();
      if (staged.event() instanceof EntriesAppended appended && staged.size() < LARGE_BYTES) {
        consecutiveAppends.add(appended);
      } else {
        mergeAppends(consecutiveAppends, events);
        events.add(staged.event());
      }
    }
    mergeAppends(consecutiveAppends, events);
    bytes -= size;
    return new NextWrite(events, lastEventNumber);
  }

  /**
   * Merges the appends into one event, adds that event to {@code events}, and clears the list of
   * appends.
   */
  private static void mergeAppends(
      List<EntriesAppended> consecutiveAppends, List<PeerEvent> events) {
    if (consecutiveAppends.size() == 1) {
      events.add(consecutiveAppends.remove(0));
    } else if (!consecutiveAppends.isEmpty()) {
      var entries =
          EntryBatch.concat(consecutiveAppends.stream().map(EntriesAppended::entries).toList());
      events.add(new EntriesAppended(consecutiveAppends.get(0).first(), entries));
      consecutiveAppends.clear();
    }
  }
}
