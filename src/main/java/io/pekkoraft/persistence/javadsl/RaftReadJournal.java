package io.pekkoraft.persistence.javadsl;

import org.apache.pekko.annotation.DoNotInherit;
import org.apache.pekko.persistence.query.javadsl.CurrentEventsByPersistenceIdQuery;
import org.apache.pekko.persistence.query.javadsl.CurrentEventsByTagQuery;
import org.apache.pekko.persistence.query.javadsl.CurrentLastSequenceNumberByPersistenceIdQuery;
import org.apache.pekko.persistence.query.javadsl.CurrentPersistenceIdsQuery;
import org.apache.pekko.persistence.query.javadsl.EventsByPersistenceIdQuery;
import org.apache.pekko.persistence.query.javadsl.EventsByTagQuery;
import org.apache.pekko.persistence.query.javadsl.PagedPersistenceIdsQuery;
import org.apache.pekko.persistence.query.javadsl.PersistenceIdsQuery;
import org.apache.pekko.persistence.query.typed.javadsl.CurrentEventsBySliceQuery;
import org.apache.pekko.persistence.query.typed.javadsl.EventTimestampQuery;
import org.apache.pekko.persistence.query.typed.javadsl.EventsBySliceQuery;
import org.apache.pekko.persistence.query.typed.javadsl.LoadEventQuery;

/**
 * Persistence Query for the events of persistent actors and of {@code RaftEntity}s, on any node.
 * Thread-safe.
 *
 * <pre>{@code
 * PersistenceQuery.get(system).getReadJournalFor(RaftReadJournal.class, RaftReadJournal.Identifier())
 * }</pre>
 *
 * <p>The events of one persistence id arrive in order; those of different ids have no order. A
 * current query includes all that was acknowledged before it began, and fails with a {@link
 * io.pekkoraft.RaftException} if a group does not answer within {@code
 * pekko-raft.persistence.timeout}. A live query waits instead.
 *
 * <p>Queries by tag and by slices take {@code Offset.noOffset()}, or the {@link
 * io.pekkoraft.persistence.RaftOffset} of an envelope, and begin after it. Any other offset fails
 * the stream with an {@link IllegalArgumentException}.
 */
@DoNotInherit
public interface RaftReadJournal
    extends PersistenceIdsQuery,
        CurrentPersistenceIdsQuery,
        PagedPersistenceIdsQuery,
        EventsByPersistenceIdQuery,
        CurrentEventsByPersistenceIdQuery,
        CurrentLastSequenceNumberByPersistenceIdQuery,
        EventsByTagQuery,
        CurrentEventsByTagQuery,
        EventsBySliceQuery,
        CurrentEventsBySliceQuery,
        EventTimestampQuery,
        LoadEventQuery {
  /** The plugin id, which {@code include "pekko-raft-persistence"} defines. */
  static String Identifier() {
    return "pekko-raft.persistence.query";
  }
}
