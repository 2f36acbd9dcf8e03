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
 * Reads entries from the leader's journal (its log on disk) for followers that need entries which
 * the leader no longer keeps in memory. Such a follower can then catch up without a snapshot. The
 * result of one read is called a <em>page</em>: a size-limited range of consecutive entries. {@link
 * Replicator} sends entries from a page in the same way as from the log in memory.
 *
 * <p>For each follower, this class waits for at most one read and keeps at most one page in memory.
 */
final class JournalPages {
  private final PeerContext context;
  private final RaftLog log;
  private final PeerEventWriter persistence;
  private final SortedMap<PeerId, Page> pages = new TreeMap<>();
  private final SortedMap<PeerId, PeerPersistence.Read> reads = new TreeMap<>();

  /**
   * A range of entries that was read from the journal for one follower.
   *
   * @param requested the index of the first entry that the follower needed when the read started
   * @param entries the entries of the page. Once all of them have been sent, they are discarded and
   *     only the position of the last entry is kept, because heartbeats to the follower name that
   *     position as their preceding entry
   */
  private record Page(LogIndex requested, RaftLog entries) {}

  /**
   * Identifies a journal read: the follower for which the read was started, and the index of the
   * first entry that the follower needed.
   */
  record Request(PeerId follower, LogIndex index) {}

  JournalPages(PeerContext context, RaftLog log, PeerEventWriter persistence) {
    this.context = context;
    this.log = log;
    this.persistence = persistence;
  }

  /**
   * Returns the leader's in-memory log or the follower's page, whichever knows the term of the
   * entry at {@code index}. Returns empty if neither does.
   */
  Optional<RaftLog> logAt(PeerId follower, LogIndex index) {
    if (index.isAtLeast(log.base().index())) {
      return Optional.of(log);
    }
    return Optional.ofNullable(pages.get(follower))
        .map(Page::entries)
        .filter(page -> index.isAtLeast(page.base().index()) && page.lastIndex().isAtLeast(index));
  }

  /**
   * Returns the leader's in-memory log or the follower's page, whichever contains the entry at
   * {@code index}. Returns empty if neither does.
   */
  Optional<RaftLog> logWithEntry(PeerId follower, LogIndex index) {
    return logAt(follower, index.previous()).filter(found -> found.lastIndex().isAtLeast(index));
  }

  /**
   * Starts to read the follower's next entries from the journal if necessary. For example, no read
   * is necessary if the entries are already in memory or are being read. Normally no read starts
   * while the follower has yet to acknowledge entries from two pages that were sent to it. This
   * bounds the data in flight, which matters because a restarted node catches up in all its groups
   * at once.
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

  /**
   * Records the result of a journal read. If the read succeeded and is still needed, its entries
   * become the follower's page. Returns the request that the result answers, or empty if the result
   * is no longer needed.
   */
  Optional<Request> onRead(JournalRead result) {
    var request =
        reads.entrySet().stream()
            .filter(read -> read.getValue().number() == result.number())
            .map(read -> new Request(read.getKey(), read.getValue().index()))
            .findFirst();
    request.ifPresent(it -> {
      forget(it.follower());
      if (result instanceof EntriesRead read) {
        pages.put(
            it.follower(), new Page(it.index(), new RaftLog(read.previous(), read.entries())));
      }
    });
    return request;
  }

  /**
   * Returns the size limit for a page in bytes. The result is at most half of the limit on
   * unacknowledged bytes for one follower, so that two pages normally fit into that limit. The
   * peers on this node also share a memory budget for their logs. A page is normally at most a
   * quarter of one peer's share, so that pages use only a part of the budget even if all groups
   * read a page at once.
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
