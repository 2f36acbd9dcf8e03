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
 * Collects the entries of one page of the {@link RetainedLog} from a replay, and sends them to the
 * peer.
 */
final class PageReader implements JournalReplay.Listener {
  private static final Logger LOG = LoggerFactory.getLogger(PageReader.class);

  private final long number;
  private final RetainedLog.Location page;
  private final ActorRef<SelfMessage> peer;
  private EntryList entries = new EntryList();
  private long lastSequenceNr;

  /** Whether the journal has deleted some of the events since the page was located. */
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

  /** An event replaces the earlier entries from its first index on, because they were truncated. */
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
