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
 * The Persistence Query read journal for the events that persistent actors have written to the
 * replicated journal. It can be used on any node, and is thread-safe.
 *
 * <pre>{@code
 * PersistenceQuery.get(system).getReadJournalFor(RaftReadJournal.class, RaftReadJournal.Identifier())
 * }</pre>
 *
 * All queries deliver events in the same order. A current query (such as {@link #currentAllEvents})
 * includes all matching events that were acknowledged before the query started. It fails with a
 * {@link io.pekkoraft.RaftException} if one of the Raft groups that store the events does not
 * answer within {@code pekko-raft.persistence.timeout}. A live query waits for the group instead of
 * failing, except while it looks up where to start for an {@code Offset.timestamp}.
 *
 * <p>Offsets are {@link Sequence}s. An offset from one query is valid for any other query, and a
 * query starts after the given offset. {@code Offset.noOffset()} and the sequence 0 select the
 * beginning, and {@code Offset.timestamp} selects a time according to the clocks of the nodes. The
 * stream fails with an {@link IllegalArgumentException} if the offset has another type, or if it
 * belongs to events that were discarded by a restore from a backup.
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
   * Returns the highest sequence number of a persistence id, or empty if it has none. An id
   * normally has none until its first event is written. Deleting only events, as {@link
   * EventSourcedCleanup#deleteEventsTo} does, leaves the result unchanged. The result becomes empty
   * if the entity is deleted as a whole, or if a cleanup resets the id's sequence numbers so that
   * they restart at 1. {@link EventSourcedCleanup#deleteAll(String, boolean)} deletes the entity as
   * a whole only if the id has no durable state, not even a deleted one.
   *
   * <p>With Pekko 1.2 or later, the read journal also implements {@code
   * CurrentLastSequenceNumberByPersistenceIdQuery}.
   */
  CompletionStage<Optional<Long>> currentLastSequenceNumberByPersistenceId(String persistenceId);

  /**
   * Returns the plugin id of the default read journal. The plugin is defined by {@code include
   * "pekko-raft-persistence"} in the application's configuration.
   */
  static String Identifier() {
    return "pekko-raft.persistence.query";
  }

  /**
   * Returns a live stream of the events of several entity types in one range of slices, in offset
   * order. Unlike a merge of separate queries for each type, this query can be resumed from the
   * offset of any event that it has delivered.
   *
   * @param entityTypes 1 to 64 entity types, in any order. A type that is listed several times
   *     counts once
   * @param maxSlice the last slice of the range, inclusive
   * @throws IllegalArgumentException if the number of entity types or the slices are out of range
   */
  <E> Source<org.apache.pekko.persistence.query.typed.EventEnvelope<E>, NotUsed> eventsBySlices(
      List<String> entityTypes, int minSlice, int maxSlice, Offset offset);

  /**
   * Returns the same events as {@link #eventsBySlices(List, int, int, Offset)}, but the stream
   * completes after the events that are currently stored.
   */
  <E>
      Source<org.apache.pekko.persistence.query.typed.EventEnvelope<E>, NotUsed>
          currentEventsBySlices(
              List<String> entityTypes, int minSlice, int maxSlice, Offset offset);

  /**
   * Returns a live stream of the events of all persistence ids after {@code offset}. It behaves
   * like {@link #eventsByTag} without the filter by tag.
   */
  Source<EventEnvelope, NotUsed> allEvents(Offset offset);

  /**
   * Returns the currently stored events of all persistence ids after {@code offset}. The stream
   * behaves like {@link #currentEventsByTag} without the filter by tag.
   */
  Source<EventEnvelope, NotUsed> currentAllEvents(Offset offset);

  /**
   * Returns an offset with which a query starts at the present moment, independently of the nodes'
   * clocks. A query from this offset excludes the writes that were acknowledged before this call,
   * and includes all writes that start after the result is available. The result can fail like a
   * current query, such as {@link #currentAllEvents}.
   */
  CompletionStage<Sequence> currentOffset();
}
