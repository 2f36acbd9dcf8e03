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
 * The {@linkplain io.pekkoraft.persistence.javadsl.RaftReadJournal read journal} with Pekko's Scala
 * interfaces.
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
   * The highest sequence number of a persistence id, as a {@code Long}; empty if it has none. Since
   * Pekko 1.2, the read journal is also a {@code CurrentLastSequenceNumberByPersistenceIdQuery}.
   */
  Future<Option<Object>> currentLastSequenceNumberByPersistenceId(String persistenceId);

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
      Seq<String> entityTypes, int minSlice, int maxSlice, Offset offset);

  /** Like {@link #eventsBySlices(Seq, int, int, Offset)}, as a current query. */
  <E>
      Source<org.apache.pekko.persistence.query.typed.EventEnvelope<E>, NotUsed>
          currentEventsBySlices(Seq<String> entityTypes, int minSlice, int maxSlice, Offset offset);

  /** Like {@link #eventsByTag}, for the events of all persistence ids. */
  Source<EventEnvelope, NotUsed> allEvents(Offset offset);

  /** Like {@link #currentEventsByTag}, for the events of all persistence ids. */
  Source<EventEnvelope, NotUsed> currentAllEvents(Offset offset);

  /**
   * The offset from which a query starts now, whatever the clocks say: it leaves out the writes
   * that were acknowledged before this call, and has all that begin after its result. Fails like a
   * current query.
   */
  Future<Sequence> currentOffset();
}
