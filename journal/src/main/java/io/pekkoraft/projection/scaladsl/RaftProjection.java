package io.pekkoraft.projection.scaladsl;

import io.pekkoraft.internal.core.common.util.SupportedStack;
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
 * Creates projections that keep their offsets, and optionally a {@link View} (a read model), in the
 * event store. An <em>instance</em> of a projection is the part that has one {@code ProjectionId}
 * and its own offset. This class is the Scala API for {@link
 * io.pekkoraft.projection.javadsl.RaftProjection}, which documents the requirements and settings.
 */
public final class RaftProjection {
  private RaftProjection() {}

  /**
   * Creates a projection that fills a view. The changed rows and the offset are stored in the same
   * commit, so each envelope takes effect exactly once, even if a node crashes or two instances
   * with the same id run at the same time. Instances with different ids may change the same rows.
   * Pending envelopes are committed together automatically, so you do not need to group them.
   *
   * <p>Pass the handler as if it were a second parameter list, which lets Scala 2.13 infer its
   * types: {@code exactlyOnce(projectionId, sourceProvider, view) { (rows, envelope) => ... }}.
   *
   * @param projectionId the id of the instance. Its name must be the name of the view, or the
   *     instance logs an error and stops
   * @param sourceProvider the source, which must give each envelope a distinct offset and preserve
   *     the order of the envelopes. The instance fails if it detects that its source merges several
   *     queries under one numeric offset, splits an event into several envelopes, or reorders or
   *     repeats envelopes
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
   * Creates a projection that calls a handler for each envelope and stores the offset afterward. By
   * default, the offset is stored after 100 envelopes or 500 ms, which {@code withSaveOffset} can
   * change. After a crash, the envelopes since the last stored offset are processed again.
   *
   * @param handler a factory that is called to create a handler at each start and restart
   */
  public static <O, E> AtLeastOnceProjection<O, E> atLeastOnce(
      ProjectionId projectionId,
      SourceProvider<O, E> sourceProvider,
      Function0<Handler<E>> handler) {
    return create(
        projectionId, sourceProvider, HandlerProcessing.ofSingle(Mode.AT_LEAST_ONCE, handler));
  }

  /**
   * Creates a projection that calls a handler for groups of envelopes, with at-least-once
   * processing. By default, a group is complete after 20 envelopes or 500 ms, which {@code
   * withGroup} can change. The offset is stored after each group.
   *
   * <p>If a group fails and the recovery strategy is to skip, the projection splits the group, and
   * skips only the envelopes that also fail individually.
   *
   * @param handler a factory that is called to create a handler at each start and restart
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
   * Creates a projection that passes the envelopes through a flow, with at-least-once processing.
   * When the flow emits an element, all earlier envelopes count as processed too. The flow may
   * therefore drop elements, but must not reorder or duplicate them.
   */
  public static <O, E> AtLeastOnceFlowProjection<O, E> atLeastOnceFlow(
      ProjectionId projectionId,
      SourceProvider<O, E> sourceProvider,
      FlowWithContext<E, ProjectionContext, Done, ProjectionContext, ?> handler) {
    return create(projectionId, sourceProvider, ProcessingStrategy.ofFlow(handler.asJava()));
  }

  /**
   * Creates a projection that stores the offset of each envelope before it calls the handler. An
   * envelope is lost if the handler or its node fails.
   *
   * @param handler a factory that is called to create a handler at each start and restart
   */
  public static <O, E> AtMostOnceProjection<O, E> atMostOnce(
      ProjectionId projectionId,
      SourceProvider<O, E> sourceProvider,
      Function0<Handler<E>> handler) {
    return create(
        projectionId, sourceProvider, HandlerProcessing.ofSingle(Mode.AT_MOST_ONCE, handler));
  }

  /**
   * Returns a source provider for the events of several entity types in one range of slices, in
   * commit order. It can replace {@code EventSourcedProvider.eventsBySlices} in an existing
   * projection, and continues from the offsets that were stored with that source.
   *
   * <p>A later release of the application may add an entity type to the list, provided that the
   * type has no events before the current offsets of the projection's instances. An instance
   * normally fails if it would miss earlier events of an added type, or if one of its types has
   * been removed from the list. One remedy is to <em>rebuild</em> the projection, which makes the
   * projection process all events again.
   *
   * @param readJournalPluginId {@code RaftReadJournal.Identifier()}, or the id of another read
   *     journal of this event store
   * @param entityTypes the entity types, in any order. Duplicates are ignored. The instance fails
   *     when it starts unless there are 1 to 64 different types
   * @param maxSlice the last slice of the range, inclusive
   * @param <E> a common supertype of the events of all these entity types
   */
  public static <E> SourceProvider<Offset, EventEnvelope<E>> eventsBySlices(
      ActorSystem<?> system,
      String readJournalPluginId,
      Seq<String> entityTypes,
      int minSlice,
      int maxSlice) {
    SupportedStack.requireForProjections();
    return new EntityTypesProvider<>(
        system, readJournalPluginId, CollectionConverters.asJava(entityTypes), minSlice, maxSlice);
  }

  /**
   * Wraps a source so that a new projection instance starts after a given offset instead of with
   * the first envelope. Use this, for example, to continue from the offset table of a projection
   * that you are migrating from another database.
   *
   * <p>The result of {@code offset} is stored immediately, even if it is empty, so the old table is
   * needed only for the first start. The initial offset does not apply after a rebuild (in which
   * the projection processes all events again) or after Pekko's {@code
   * ProjectionManagement.clearOffset}. The instance then starts with the first envelope. If you
   * change the slice ranges, an instance may take over slices from another instance. These slices
   * continue from the other instance's offset, not from the initial offset. A view that starts
   * after an initial offset has missed the earlier events, so the projection's status reports it as
   * incomplete.
   *
   * @param offset a function that looks up the initial offset. It is no longer called once its
   *     result is stored. If the lookup fails, the instance normally restarts. If the result is
   *     empty, the instance starts with the first envelope
   * @return a source provider to pass to the factory methods of this class
   */
  public static <O, E> SourceProvider<O, E> withInitialOffset(
      SourceProvider<O, E> sourceProvider, Function0<Future<Option<O>>> offset) {
    return EnvelopeSource.ofScala(sourceProvider)
        .withInitialOffset(
            () -> PayloadCodec.toJava(offset.apply()).thenApply(OptionConverters::toJava));
  }

  /**
   * Wraps a source so that the projection starts even if events of the source have already been
   * deleted and can no longer be read. Such missing events are called a <em>gap</em>. Without this
   * wrapper, an instance normally fails if it finds a gap when the projection first starts to read
   * the source, because its result would otherwise be incomplete without anyone noticing.
   *
   * <p>The projection's status shows the gap as accepted. If the projection misses further events
   * later, the monitoring alert {@code RaftProjectionIncomplete} is still raised.
   *
   * <p>An operator or the application can delete a whole entity, for example with {@code ctl
   * delete-entity} or {@code ctl erase} of the command-line tool. A projection that starts
   * afterward normally ignores that entity, so the deletion causes no gap. However, the deletion
   * can cause a gap if the projection continues earlier work, because that work may include some of
   * the entity's events. This applies to a projection with an {@linkplain #withInitialOffset
   * initial offset}. It also applies to the rebuild of a projection without a view, because such a
   * rebuild does not discard the handler's earlier results.
   *
   * @return a source provider to pass to the factory methods of this class
   */
  public static <O, E> SourceProvider<O, E> acceptingGap(SourceProvider<O, E> sourceProvider) {
    return EnvelopeSource.ofScala(sourceProvider).acceptingGap();
  }

  private static <O, E> StoreProjection<O, E> create(
      ProjectionId id, SourceProvider<O, E> source, ProcessingStrategy<E> processing) {
    SupportedStack.requireForProjections();
    return new StoreProjection<>(id, EnvelopeSource.ofScala(source), processing);
  }
}
