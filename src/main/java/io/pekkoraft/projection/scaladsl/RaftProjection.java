package io.pekkoraft.projection.scaladsl;

import io.pekkoraft.internal.projection.runtime.EntityTypesProvider;
import io.pekkoraft.internal.projection.runtime.EnvelopeSource;
import io.pekkoraft.internal.projection.runtime.HandlerProcessing;
import io.pekkoraft.internal.projection.runtime.HandlerProcessing.Mode;
import io.pekkoraft.internal.projection.runtime.ProcessingStrategy;
import io.pekkoraft.internal.projection.runtime.StoreProjection;
import io.pekkoraft.internal.projection.runtime.ViewProcessing;
import io.pekkoraft.internal.projection.view.TableCall;
import io.pekkoraft.internal.store.client.PayloadCodec;
import io.pekkoraft.projection.View;
import org.apache.pekko.Done;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.persistence.query.typed.EventEnvelope;
import org.apache.pekko.projection.ProjectionContext;
import org.apache.pekko.projection.ProjectionId;
import org.apache.pekko.projection.scaladsl.AtLeastOnceFlowProjection;
import org.apache.pekko.projection.scaladsl.AtLeastOnceProjection;
import org.apache.pekko.projection.scaladsl.AtMostOnceProjection;
import org.apache.pekko.projection.scaladsl.ExactlyOnceProjection;
import org.apache.pekko.projection.scaladsl.GroupedProjection;
import org.apache.pekko.projection.scaladsl.Handler;
import org.apache.pekko.projection.scaladsl.SourceProvider;
import org.apache.pekko.stream.scaladsl.FlowWithContext;
import scala.Function0;
import scala.Function1;
import scala.Option;
import scala.collection.immutable.Seq;
import scala.concurrent.Future;
import scala.jdk.javaapi.CollectionConverters;
import scala.jdk.javaapi.OptionConverters;

/**
 * Creates projections that keep their offsets, and optionally a {@link View}, in the event store.
 * It is the Scala twin of {@link io.pekkoraft.projection.javadsl.RaftProjection}.
 */
public final class RaftProjection {
  private RaftProjection() {}

  /**
   * Fills a view. The rows and the offset change in one commit, so each envelope takes effect
   * exactly once, also if a node dies or two instances with the same id run at once. Instances with
   * different keys may change the same rows. Envelopes that are waiting share a commit, so there is
   * nothing to group.
   *
   * <p>The handler follows like a second parameter list, so that Scala 2.13 infers its types:
   * {@code exactlyOnce(projectionId, sourceProvider, view) { (rows, envelope) => ... }}.
   *
   * @param projectionId its name must be that of the view, or the instance logs an error and ends
   * @param sourceProvider must give each envelope an offset of its own, and keep their order. An
   *     instance fails if its source merges, splits, reorders or repeats envelopes
   */
  public static <O, E, R> Function1<ViewHandler<E, R>, ExactlyOnceProjection<O, E>> exactlyOnce(
      ProjectionId projectionId, SourceProvider<O, E> sourceProvider, View<R> view) {
    return handler ->
        create(
            projectionId,
            sourceProvider,
            new ViewProcessing<E>(
                view,
                envelope ->
                    call -> handler.process(new ViewTransaction<>(TableCall.of(call)), envelope)));
  }

  /**
   * Calls a handler for each envelope, and stores the offset afterwards: by default after 100
   * envelopes or 500 ms ({@code withSaveOffset}). After a crash, the envelopes since then are
   * processed again.
   *
   * @param handler creates a handler for each start and restart
   */
  public static <O, E> AtLeastOnceProjection<O, E> atLeastOnce(
      ProjectionId projectionId,
      SourceProvider<O, E> sourceProvider,
      Function0<Handler<E>> handler) {
    return create(
        projectionId, sourceProvider, HandlerProcessing.ofSingle(Mode.AT_LEAST_ONCE, handler));
  }

  /**
   * Calls a handler for groups of envelopes, by default of 20 or of 500 ms ({@code withGroup}), at
   * least once. The offset is stored after each group. A recovery strategy that skips divides a
   * failing group, and skips only the envelopes that fail alone.
   *
   * @param handler creates a handler for each start and restart
   */
  public static <O, E> GroupedProjection<O, E> groupedWithin(
      ProjectionId projectionId,
      SourceProvider<O, E> sourceProvider,
      Function0<Handler<Seq<E>>> handler) {
    return create(
        projectionId,
        sourceProvider,
        new HandlerProcessing<E, Seq<E>>(
            Mode.GROUPED, handler, group -> CollectionConverters.asScala(group).toVector()));
  }

  /**
   * Passes the envelopes through a flow, at least once. The offset of an element that leaves the
   * flow counts for all earlier ones, so the flow may drop elements, but must not reorder or
   * duplicate them.
   */
  public static <O, E> AtLeastOnceFlowProjection<O, E> atLeastOnceFlow(
      ProjectionId projectionId,
      SourceProvider<O, E> sourceProvider,
      FlowWithContext<E, ProjectionContext, Done, ProjectionContext, ?> handler) {
    return create(projectionId, sourceProvider, ProcessingStrategy.ofFlow(handler.asJava()));
  }

  /**
   * Stores the offset of each envelope before it calls the handler. An envelope is lost if the
   * handler or its node fails.
   *
   * @param handler creates a handler for each start and restart
   */
  public static <O, E> AtMostOnceProjection<O, E> atMostOnce(
      ProjectionId projectionId,
      SourceProvider<O, E> sourceProvider,
      Function0<Handler<E>> handler) {
    return create(
        projectionId, sourceProvider, HandlerProcessing.ofSingle(Mode.AT_MOST_ONCE, handler));
  }

  /**
   * A source with the events of several entity types in one range of slices, in the order of their
   * commits. It takes the place of {@code EventSourcedProvider.eventsBySlices}, and continues from
   * that source's offsets.
   *
   * <p>A later release may add a type that has no events before the offsets of the instances. An
   * instance that would miss earlier events of an added type, or that leaves out one of its types,
   * fails until the projection is rebuilt.
   *
   * @param readJournalPluginId {@code RaftReadJournal.Identifier()}, or the id of another read
   *     journal of this store
   * @param entityTypes from 1 to 64 different ones, or the instance fails at its start. Their order
   *     and any repetitions have no effect
   * @param maxSlice inclusive
   * @param <E> a common supertype of the events of all these entity types
   */
  public static <E> SourceProvider<Offset, EventEnvelope<E>> eventsBySlices(
      ActorSystem<?> system,
      String readJournalPluginId,
      Seq<String> entityTypes,
      int minSlice,
      int maxSlice) {
    return new EntityTypesProvider<>(
        system, readJournalPluginId, CollectionConverters.asJava(entityTypes), minSlice, maxSlice);
  }

  /**
   * Lets a new instance begin after an offset, such as the one in its former offset table. The
   * answer is stored at once, even if it is empty, so the table is needed only for the first start.
   * After a rebuild or {@code clearOffset}, the instance begins with the first envelope. Slices
   * that it takes over from another instance continue where they were. A view that begins after an
   * offset reports that it is incomplete.
   *
   * @param offset is called only until an answer is stored. If it fails, the instance restarts; if
   *     it is empty, the instance begins with the first envelope
   * @return a source for the factories of this class
   */
  public static <O, E> SourceProvider<O, E> withInitialOffset(
      SourceProvider<O, E> sourceProvider, Function0<Future<Option<O>>> offset) {
    return EnvelopeSource.ofScala(sourceProvider)
        .withInitialOffset(
            () -> PayloadCodec.toJava(offset.apply()).thenApply(OptionConverters::toJava));
  }

  /**
   * Lets the projection begin although events of its source were deleted. Without this, such an
   * instance fails at its start, because its result would silently lack them. The status shows the
   * gap as accepted. Events that the projection misses later still raise the alert.
   *
   * @return a source for the factories of this class
   */
  public static <O, E> SourceProvider<O, E> acceptingGap(SourceProvider<O, E> sourceProvider) {
    return EnvelopeSource.ofScala(sourceProvider).acceptingGap();
  }

  private static <O, E> StoreProjection<O, E> create(
      ProjectionId id, SourceProvider<O, E> source, ProcessingStrategy<E> processing) {
    return new StoreProjection<>(id, EnvelopeSource.ofScala(source), processing);
  }
}
