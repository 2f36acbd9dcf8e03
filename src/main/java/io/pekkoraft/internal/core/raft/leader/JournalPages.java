package io.pekkoraft.internal.core.raft.leader;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.internal.core.raft.peer.PeerContext;
import io.pekkoraft.internal.core.raft.persistence.PeerEventWriter;
import io.pekkoraft.internal.core.raft.persistence.PeerPersistence;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.EntriesRead;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.JournalRead;
import io.pekkoraft.internal.core.raft.rules.log.EntryList;
import io.pekkoraft.internal.core.raft.rules.log.RaftLog;
import io.pekkoraft.internal.core.raft.rules.replication.Progress;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Reads entries from the leader's journal for followers that are behind the log in memory. Each
 * such follower has one read in progress at most, and one page of entries in memory.
 */
final class JournalPages {
  private final PeerContext context;
  private final RaftLog log;
  private final PeerEventWriter persistence;
  private final SortedMap<PeerId, Page> pages = new TreeMap<>();
  private final SortedMap<PeerId, PeerPersistence.Read> reads = new TreeMap<>();

  /**
   * @param requested the index for which the page was read
   * @param entries empty once all entries have been sent; heartbeats still need the last position
   */
  private record Page(LogIndex requested, RaftLog entries) {}

  /** The follower for which the entry at {@code index} was to be read. */
  record Request(PeerId follower, LogIndex index) {}

  JournalPages(PeerContext context, RaftLog log, PeerEventWriter persistence) {
    this.context = context;
    this.log = log;
    this.persistence = persistence;
  }

  /** The leader's log or the follower's page, whichever knows the position at {@code index}. */
  Optional<RaftLog> logAt(PeerId follower, LogIndex index) {
    if (index.isAtLeast(log.base().index())) {
      return Optional.of(log);
    }
    return Optional.ofNullable(pages.get(follower))
        .map(Page::entries)
        .filter(page -> index.isAtLeast(page.base().index()) && page.lastIndex().isAtLeast(index));
  }

  /** The leader's log or the follower's page, whichever has the entry at {@code index}. */
  Optional<RaftLog> logWithEntry(PeerId follower, LogIndex index) {
    return logAt(follower, index.previous()).filter(found -> found.lastIndex().isAtLeast(index));
  }

  /**
   * Starts to read the follower's next entries, unless they are in memory. At most two pages are in
   * flight, because a restarted node catches up with all its groups at once.
   */
  void readIfNeeded(PeerId follower, Progress progress) {
    var next = progress.next();
    if (next.isAfter(log.base().index()) || progress.isAwaitingSnapshot() || progress.isPaused()) {
      forget(follower);
      return;
    }
    if (logWithEntry(follower, next).isPresent()
        || reads.containsKey(follower)
        || next.isAfter(persistence.durableIndex())) {
      return;
    }
    var page = pages.get(follower);
    if (page != null && page.entries().lastIndex().equals(next.previous())) {
      pages.put(
          follower,
          new Page(page.requested(), new RaftLog(page.entries().last(), new EntryList())));
      if (page.requested().isAfter(progress.match().next())) {
        return;
      }
    }
    var read = new PeerPersistence.Read(context.nextNumber(), next, pageBytes());
    reads.put(follower, read);
    persistence.read(read);
  }

  /** Records the result of a read, and returns its request; empty if it is no longer needed. */
  Optional<Request> onRead(JournalRead result) {
    var request =
        reads.entrySet().stream()
            .filter(read -> read.getValue().number() == result.number())
            .map(read -> new Request(read.getKey(), read.getValue().index()))
            .findFirst();
    request.ifPresent(
        it -> {
          forget(it.follower());
          if (result instanceof EntriesRead read) {
            pages.put(
                it.follower(), new Page(it.index(), new RaftLog(read.previous(), read.entries())));
          }
        });
    return request;
  }

  /**
   * Two pages fill the in-flight window, unless the pages of all groups would exceed a quarter of
   * the memory budget.
   */
  private long pageBytes() {
    return Math.min(
        context.settings().limits().replication().maxInFlightBytes() / 2,
        context.sharedMemory().sharePerPeer() / 4);
  }

  void forget(PeerId follower) {
    pages.remove(follower);
    reads.remove(follower);
  }
}
