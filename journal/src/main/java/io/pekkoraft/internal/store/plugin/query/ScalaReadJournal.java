package io.pekkoraft.internal.store.plugin.query;

import io.pekkoraft.internal.store.plugin.PluginStore;
import io.pekkoraft.persistence.scaladsl.RaftReadJournal;
import java.time.Instant;
import org.apache.pekko.NotUsed;
import org.apache.pekko.persistence.Persistence;
import org.apache.pekko.persistence.query.EventEnvelope;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.persistence.query.Sequence;
import org.apache.pekko.stream.scaladsl.Source;
import scala.Option;
import scala.collection.immutable.Range;
import scala.collection.immutable.Seq;
import scala.concurrent.Future;
import scala.jdk.javaapi.CollectionConverters;
import scala.jdk.javaapi.OptionConverters;

/** Adapts {@link ReplicatedReadJournal} to Pekko's Scala query interfaces. */
record ScalaReadJournal(ReplicatedReadJournal journal, Persistence persistence)
    implements RaftReadJournal {
  @Override
  public Source<String, NotUsed> persistenceIds() {
    return journal.persistenceIds().asScala();
  }

  @Override
  public Source<String, NotUsed> currentPersistenceIds() {
    return journal.currentPersistenceIds().asScala();
  }

  @Override
  public Source<EventEnvelope, NotUsed> eventsByPersistenceId(
      String persistenceId, long from, long to) {
    return journal.eventsByPersistenceId(persistenceId, from, to).asScala();
  }

  @Override
  public Source<EventEnvelope, NotUsed> currentEventsByPersistenceId(
      String persistenceId, long from, long to) {
    return journal.currentEventsByPersistenceId(persistenceId, from, to).asScala();
  }

  @Override
  public Source<EventEnvelope, NotUsed> eventsByTag(String tag, Offset offset) {
    return journal.eventsByTag(tag, offset).asScala();
  }

  @Override
  public Source<EventEnvelope, NotUsed> currentEventsByTag(String tag, Offset offset) {
    return journal.currentEventsByTag(tag, offset).asScala();
  }

  @Override
  public <E>
      Source<org.apache.pekko.persistence.query.typed.EventEnvelope<E>, NotUsed> eventsBySlices(
          String entityType, int minSlice, int maxSlice, Offset offset) {
    return journal.<E>eventsBySlices(entityType, minSlice, maxSlice, offset).asScala();
  }

  @Override
  public <E>
      Source<org.apache.pekko.persistence.query.typed.EventEnvelope<E>, NotUsed>
          currentEventsBySlices(String entityType, int minSlice, int maxSlice, Offset offset) {
    return journal.<E>currentEventsBySlices(entityType, minSlice, maxSlice, offset).asScala();
  }

  @Override
  public <E>
      Source<org.apache.pekko.persistence.query.typed.EventEnvelope<E>, NotUsed> eventsBySlices(
          Seq<String> entityTypes, int minSlice, int maxSlice, Offset offset) {
    return journal
        .<E>eventsBySlices(CollectionConverters.asJava(entityTypes), minSlice, maxSlice, offset)
        .asScala();
  }

  @Override
  public <E>
      Source<org.apache.pekko.persistence.query.typed.EventEnvelope<E>, NotUsed>
          currentEventsBySlices(
              Seq<String> entityTypes, int minSlice, int maxSlice, Offset offset) {
    return journal
        .<E>currentEventsBySlices(
            CollectionConverters.asJava(entityTypes), minSlice, maxSlice, offset)
        .asScala();
  }

  @Override
  public Source<String, NotUsed> currentPersistenceIds(Option<String> afterId, long limit) {
    return journal.currentPersistenceIds(OptionConverters.toJava(afterId), limit).asScala();
  }

  @Override
  public int sliceForPersistenceId(String persistenceId) {
    return persistence.sliceForPersistenceId(persistenceId);
  }

  @Override
  public Seq<Range> sliceRanges(int numberOfRanges) {
    return persistence.sliceRanges(numberOfRanges);
  }

  @Override
  public Future<Option<Object>> currentLastSequenceNumberByPersistenceId(String persistenceId) {
    return PluginStore.toScala(
        journal
            .currentLastSequenceNumberByPersistenceId(persistenceId)
            .thenApply(last -> Option.apply(last.orElse(null))));
  }

  @Override
  public Future<Option<Instant>> timestampOf(String persistenceId, long sequenceNr) {
    return PluginStore.toScala(
        journal.timestampOf(persistenceId, sequenceNr).thenApply(OptionConverters::toScala));
  }

  @Override
  public <E> Future<org.apache.pekko.persistence.query.typed.EventEnvelope<E>> loadEnvelope(
      String persistenceId, long sequenceNr) {
    return PluginStore.toScala(journal.loadEnvelope(persistenceId, sequenceNr));
  }

  @Override
  public Source<EventEnvelope, NotUsed> allEvents(Offset offset) {
    return journal.allEvents(offset).asScala();
  }

  @Override
  public Source<EventEnvelope, NotUsed> currentAllEvents(Offset offset) {
    return journal.currentAllEvents(offset).asScala();
  }

  @Override
  public Future<Sequence> currentOffset() {
    return PluginStore.toScala(journal.currentOffset());
  }
}
