package io.pekkoraft.internal.core.raft.persistence;

import io.pekkoraft.LogIndex;
import io.pekkoraft.internal.core.common.pekko.JournalReplay;
import io.pekkoraft.internal.core.raft.persistence.PeerEvent.EntriesAppended;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.EntriesNotRead;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.EntriesRead;
import io.pekkoraft.internal.core.raft.rules.log.EntryList;
import org.apache.pekko.actor.typed.ActorRef;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads a page (a range of consecutive log entries) back from the peer's journal. A leader needs
 * such a page for a follower that is missing entries that are no longer in the leader's memory.
 *
 * <p>{@link RetainedLog} determines which journal events contain the page. This listener collects
 * the entries while those events are replayed, and then sends {@code EntriesRead} to the peer. If
 * the replay fails or part of the page is missing, it sends {@code EntriesNotRead}.
 */
final class PageReader implements JournalReplay.Listener {
  private static final Logger LOG = LoggerFactory.getLogger(PageReader.class);

  private final long number;
  private final RetainedLog.Location page;
  private final ActorRef<SelfMessage> peer;
  private EntryList entries = new EntryList();
  private long lastSequenceNr;

  /**
   * True if the replay has left out an event or entry before a later one, normally because the
   * journal has deleted some of the events since the page was located.
   */
  private boolean hasGap;

  PageReader(long number, RetainedLog.Location page, ActorRef<SelfMessage> peer) {
    this.number = number;
    this.page = page;
    this.peer = peer;
  }

  @Override
  public long onEvent(long sequenceNr, Object event) {
    hasGap |= lastSequenceNr > 0 && sequenceNr > lastSequenceNr + 1;
    lastSequenceNr = sequenceNr;
    if (event instanceof EntriesAppended appended) {
      add(appended);
    }
    return RetainedLog.bytesOf(event);
  }

  /**
   * Adds the entries of an event to the page. If the event's first entry has the index n, any
   * entries already collected at n or above are discarded, because they were truncated from the
   * log.
   */
  private void add(EntriesAppended appended) {
    var slot = countThrough(appended.first().previous());
    hasGap |= slot > entries.size();
    if (slot < entries.size()) {
      entries = entries.slice(0, Math.max(0, slot));
    }
    var beforePage = Math.min(Math.max(0, -slot), appended.entries().size());
    entries.add(appended.entries().drop(beforePage));
  }

  private int countThrough(LogIndex index) {
    return Math.toIntExact(index.value() - page.previous().index().value());
  }

  @Override
  public void onCompleted() {
    var count = countThrough(page.last());
    var isComplete = !hasGap && lastSequenceNr == page.lastEvent() && entries.size() >= count;
    peer.tell(
        isComplete
            ? new EntriesRead(number, page.previous(), entries.slice(0, count))
            : new EntriesNotRead(number));
  }

  @Override
  public void onFailed(Throwable cause) {
    LOG.warn(
        "{} can't read the entries after index {} from its journal, so a follower gets a snapshot"
            + " instead. Check the journal's disk or database. Cause: {}",
        peer.path(),
        page.previous().index(),
        cause.toString());
    peer.tell(new EntriesNotRead(number));
  }
}
