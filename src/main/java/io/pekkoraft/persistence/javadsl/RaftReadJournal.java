package io.pekkoraft.persistence.javadsl;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.NotUsed;
import org.apache.pekko.annotation.DoNotInherit;
import org.apache.pekko.persistence.query.EventEnvelope;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.persistence.query.Sequence;
import org.apache.pekko.persistence.query.javadsl.CurrentEventsByPersistenceIdQuery;
import org.apache.pekko.persistence.query.javadsl.CurrentEventsByTagQuery;
import org.apache.pekko.persistence.query.javadsl.CurrentPersistenceIdsQuery;
import org.apache.pekko.persistence.query.javadsl.EventsByPersistenceIdQuery;
import org.apache.pekko.persistence.query.javadsl.EventsByTagQuery;
import org.apache.pekko.persistence.query.javadsl.PagedPersistenceIdsQuery;
import org.apache.pekko.persistence.query.javadsl.PersistenceIdsQuery;
import org.apache.pekko.persistence.query.typed.javadsl.CurrentEventsBySliceQuery;
import org.apache.pekko.persistence.query.typed.javadsl.EventTimestampQuery;
import org.apache.pekko.persistence.query.typed.javadsl.EventsBySliceQuery;
import org.apache.pekko.persistence.query.typed.javadsl.LoadEventQuery;
import org.apache.pekko.stream.javadsl.Source;

/**
 * Persistence Query for the events of persistent actors, on any node. Thread-safe.
 *
 * <pre>{@code
 * PersistenceQuery.get(system).getReadJournalFor(RaftReadJournal.class, RaftReadJournal.Identifier())
 * }</pre>
 *
 * <p>All queries deliver events in the same order. A current query includes all that was
 * acknowledged before it began, and fails with a {@link io.pekkoraft.RaftException} if a group does
 * not answer within {@code pekko-raft.persistence.timeout}. A live query waits instead.
 *
 * <p>Offsets are {@link Sequence}s, and valid for any query, which begins after them. {@code
 * Offset.noOffset()} and 0 stand for the beginning, and {@code Offset.timestamp} for a time by the
 * nodes' clocks. An offset of another type, or of a history that a restore has discarded, fails the
 * stream with an {@link IllegalArgumentException}.
 */
@DoNotInherit
public interface RaftReadJournal
    extends PersistenceIdsQuery,
        CurrentPersistenceIdsQuery,
        PagedPersistenceIdsQuery,
        EventsByPersistenceIdQuery,
        CurrentEventsByPersistenceIdQuery,
        EventsByTagQuery,
        CurrentEventsByTagQuery,
        EventsBySliceQuery,
        CurrentEventsBySliceQuery,
        EventTimestampQuery,
        LoadEventQuery {
  /**
   * The highest sequence number of a persistence id; empty if it has none. Since Pekko 1.2, the
   * read journal is also a {@code CurrentLastSequenceNumberByPersistenceIdQuery}.
   */
  CompletionStage<Optional<Long>> currentLastSequenceNumberByPersistenceId(String persistenceId);

  /** The plugin id, which {@code include "pekko-raft-persistence"} defines. */
  static String Identifier() {
    return "pekko-raft.persistence.query";
  }

  /**
   * The events of several entity types in one range of slices, in the order of their commits.
   * Unlike a merge of one query for each type, it can resume after the offset of any event.
   *
   * @param entityTypes from 1 to 64 different ones. Their order and any repetitions have no effect
   * @param maxSlice inclusive
   * @throws IllegalArgumentException if the number of types or the slices are out of range
   */
  <E> Source<org.apache.pekko.persistence.query.typed.EventEnvelope<E>, NotUsed> eventsBySlices(
      List<String> entityTypes, int minSlice, int maxSlice, Offset offset);

  /** Like {@link #eventsBySlices(List, int, int, Offset)}, as a current query. */
  <E>
      Source<org.apache.pekko.persistence.query.typed.EventEnvelope<E>, NotUsed>
          currentEventsBySlices(
              List<String> entityTypes, int minSlice, int maxSlice, Offset offset);

  /** Like {@link #eventsByTag}, for the events of all persistence ids. */
  Source<EventEnvelope, NotUsed> allEvents(Offset offset);

  /** Like {@link #currentEventsByTag}, for the events of all persistence ids. */
  Source<EventEnvelope, NotUsed> currentAllEvents(Offset offset);

  /**
   * The offset from which a query starts now, whatever the clocks say: it leaves out the writes
   * that were acknowledged before this call, and has all that begin after its result. Fails like a
   * current query.
   */
  CompletionStage<Sequence> currentOffset();
}
