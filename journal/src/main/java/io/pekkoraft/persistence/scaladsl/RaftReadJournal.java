package io.pekkoraft.persistence.scaladsl;

import org.apache.pekko.NotUsed;
import org.apache.pekko.annotation.DoNotInherit;
import org.apache.pekko.persistence.query.EventEnvelope;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.persistence.query.Sequence;
import org.apache.pekko.persistence.query.scaladsl.CurrentEventsByPersistenceIdQuery;
import org.apache.pekko.persistence.query.scaladsl.CurrentEventsByTagQuery;
import org.apache.pekko.persistence.query.scaladsl.CurrentPersistenceIdsQuery;
import org.apache.pekko.persistence.query.scaladsl.EventsByPersistenceIdQuery;
import org.apache.pekko.persistence.query.scaladsl.EventsByTagQuery;
import org.apache.pekko.persistence.query.scaladsl.PagedPersistenceIdsQuery;
import org.apache.pekko.persistence.query.scaladsl.PersistenceIdsQuery;
import org.apache.pekko.persistence.query.typed.scaladsl.CurrentEventsBySliceQuery;
import org.apache.pekko.persistence.query.typed.scaladsl.EventTimestampQuery;
import org.apache.pekko.persistence.query.typed.scaladsl.EventsBySliceQuery;
import org.apache.pekko.persistence.query.typed.scaladsl.LoadEventQuery;
import org.apache.pekko.stream.scaladsl.Source;
import scala.Option;
import scala.collection.immutable.Seq;
import scala.concurrent.Future;

/**
 * The Persistence Query read journal for the events of the replicated journal, with Pekko's Scala
 * interfaces. See the {@linkplain io.pekkoraft.persistence.javadsl.RaftReadJournal Java read
 * journal} for the guarantees, offsets and errors.
 *
 * <pre>{@code
 * PersistenceQuery(system).readJournalFor[RaftReadJournal](RaftReadJournal.Identifier)
 * }</pre>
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
   * Returns the highest sequence number of a persistence id as a {@code Long}, or {@code None} if
   * it has none. An id normally has no sequence number until its first event is written. The result
   * is also {@code None} after the id's sequence numbers have been reset, or after the whole entity
   * has been deleted.
   *
   * <p>With Pekko 1.2 or later, the read journal also implements {@code
   * CurrentLastSequenceNumberByPersistenceIdQuery}.
   */
  Future<Option<Object>> currentLastSequenceNumberByPersistenceId(String persistenceId);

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
   * @param entityTypes 1 to 64 distinct entity types. Their order and any duplicates are ignored
   * @param maxSlice the last slice of the range, inclusive
   * @throws IllegalArgumentException if the number of entity types or the slices are out of range
   */
  <E> Source<org.apache.pekko.persistence.query.typed.EventEnvelope<E>, NotUsed> eventsBySlices(
      Seq<String> entityTypes, int minSlice, int maxSlice, Offset offset);

  /**
   * Returns the same events as {@link #eventsBySlices(Seq, int, int, Offset)}, but the stream
   * completes after the events that are currently stored.
   */
  <E>
      Source<org.apache.pekko.persistence.query.typed.EventEnvelope<E>, NotUsed>
          currentEventsBySlices(Seq<String> entityTypes, int minSlice, int maxSlice, Offset offset);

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
  Future<Sequence> currentOffset();
}
