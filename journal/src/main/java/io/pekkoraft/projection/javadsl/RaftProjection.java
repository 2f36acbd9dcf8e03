package io.pekkoraft.projection.javadsl;

import io.pekkoraft.internal.core.common.util.SupportedStack;
import io.pekkoraft.internal.projection.runtime.EntityTypesProvider;
import io.pekkoraft.internal.projection.runtime.EnvelopeSource;
import io.pekkoraft.internal.projection.runtime.HandlerProcessing;
import io.pekkoraft.internal.projection.runtime.HandlerProcessing.Mode;
import io.pekkoraft.internal.projection.runtime.ProcessingStrategy;
import io.pekkoraft.internal.projection.runtime.StoreProjection;
import io.pekkoraft.internal.projection.runtime.ViewProcessing;
import io.pekkoraft.internal.projection.view.TableCall;
import io.pekkoraft.projection.View;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.apache.pekko.Done;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.persistence.query.typed.EventEnvelope;
import org.apache.pekko.projection.ProjectionContext;
import org.apache.pekko.projection.ProjectionId;
import org.apache.pekko.projection.javadsl.AtLeastOnceFlowProjection;
import org.apache.pekko.projection.javadsl.AtLeastOnceProjection;
import org.apache.pekko.projection.javadsl.AtMostOnceProjection;
import org.apache.pekko.projection.javadsl.ExactlyOnceProjection;
import org.apache.pekko.projection.javadsl.GroupedProjection;
import org.apache.pekko.projection.javadsl.Handler;
import org.apache.pekko.projection.javadsl.SourceProvider;
import org.apache.pekko.stream.javadsl.FlowWithContext;

/**
 * Creates projections that keep their offsets, and optionally a {@link View} (a read model), in the
 * event store. These projections replace {@code JdbcProjection} and {@code CassandraProjection},
 * and run under Pekko's {@code ProjectionBehavior} on any node:
 *
 * <pre>{@code
 * RaftProjection.exactlyOnce(
 *     ProjectionId.of("balances", tag),
 *     EventSourcedProvider.<Deposited>eventsByTag(system, RaftReadJournal.Identifier(), tag),
 *     View.of("balances", Long.class),
 *     (rows, envelope) ->
 *         rows.update(envelope.persistenceId(), 0L, cents -> cents + envelope.event().cents()));
 * }</pre>
 *
 * A projection is identified by the name in its {@code ProjectionId}. Each key that is used with
 * that name identifies one <em>instance</em> of the projection. The name and the key may each have
 * up to 255 characters. The name must be valid as part of an actor name, which is the case for
 * ASCII letters, digits, '.', '-' and '_'.
 *
 * <p>The application must add the dependency {@code pekko-projection-core}. The source's offsets
 * may have any type that Pekko can serialize, or may be a {@code MergeableOffset} of such offsets.
 * The settings under {@code pekko.projection} apply, and {@code max-restarts} counts the
 * consecutive restarts. The count is reset, for example, when the offset of a processed envelope is
 * stored.
 */
public final class RaftProjection {
  private RaftProjection() {}

  /**
   * Creates a projection that fills a view. The changed rows and the offset are stored in the same
   * commit, so each envelope takes effect exactly once, even if a node crashes or two instances
   * with the same id run at the same time. Instances with different ids may change the same rows.
   * Pending envelopes are committed together automatically, so you do not need to group them.
   *
   * @param projectionId the id of the instance. Its name must be the name of the view, or the
   *     instance logs an error and stops
   * @param sourceProvider the source, which must give each envelope a distinct offset and preserve
   *     the order of the envelopes. The instance fails if it detects that its source merges several
   *     queries under one numeric offset, splits an event into several envelopes, or reorders or
   *     repeats envelopes
   */
  public static <O, E, R> ExactlyOnceProjection<O, E> exactlyOnce(
      ProjectionId projectionId,
      SourceProvider<O, E> sourceProvider,
      View<R> view,
      ViewHandler<E, R> handler) {
    return create(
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
      Supplier<Handler<E>> handler) {
    return create(
        projectionId,
        sourceProvider,
        HandlerProcessing.ofSingle(Mode.AT_LEAST_ONCE, HandlerProcessing.adapt(handler)));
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
      Supplier<Handler<List<E>>> handler) {
    return create(
        projectionId,
        sourceProvider,
        new HandlerProcessing<E, List<E>>(
            Mode.GROUPED, HandlerProcessing.adapt(handler), group -> group));
  }

  /**
   * Creates a projection that passes the envelopes through a flow, with at-least-once processing.
   * When the flow emits an element, all earlier envelopes count as processed too. The flow may
   * therefore drop elements, but must not reorder or duplicate them.
   *
   * <p>A dropped element counts as unprocessed until the flow emits a later element. During that
   * time it adds to the projection's lag. It also delays the removal of its event from the disks,
   * because the event store retains a deleted event for a limited time if a projection has not
   * processed it yet. For these reasons, prefer to filter in the source.
   */
  public static <O, E> AtLeastOnceFlowProjection<O, E> atLeastOnceFlow(
      ProjectionId projectionId,
      SourceProvider<O, E> sourceProvider,
      FlowWithContext<E, ProjectionContext, Done, ProjectionContext, ?> handler) {
    return create(projectionId, sourceProvider, ProcessingStrategy.ofFlow(handler));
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
      Supplier<Handler<E>> handler) {
    return create(
        projectionId,
        sourceProvider,
        HandlerProcessing.ofSingle(Mode.AT_MOST_ONCE, HandlerProcessing.adapt(handler)));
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
      List<String> entityTypes,
      int minSlice,
      int maxSlice) {
    SupportedStack.requireForProjections();
    return new EntityTypesProvider<>(system, readJournalPluginId, entityTypes, minSlice, maxSlice);
  }

  /**
   * Wraps a source so that a new projection instance starts after a given offset instead of with
   * the first envelope. Use this, for example, to continue from the offset table of a projection
   * that you are migrating from another database.
   *
   * <p>The result of {@code offset} is stored immediately, even if it is empty, so the old table is
   * needed only for the first start. The initial offset does not apply after a rebuild (in which
   * the projection processes all events again) or after Pekko's {@code
   * ProjectionManagement.clearOffset}. The instance then starts with the first envelope.
   *
   * <p>If you change the number of instances of a projection that reads by slices, the new
   * instances take over the slices of the old ones. These slices continue from the offsets of the
   * old instances, and not from the initial offset.
   *
   * <p>A view that starts after an initial offset has missed the earlier events, so the
   * projection's status reports it as incomplete.
   *
   * @param offset a function that looks up the initial offset. It is no longer called once its
   *     result is stored. If the lookup fails, the instance normally restarts. If the result is
   *     empty, the instance starts with the first envelope
   * @return a source provider to pass to the factory methods of this class
   */
  public static <O, E> SourceProvider<O, E> withInitialOffset(
      SourceProvider<O, E> sourceProvider, Supplier<CompletionStage<Optional<O>>> offset) {
    return EnvelopeSource.ofJava(sourceProvider).withInitialOffset(offset);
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
   * afterward normally ignores that entity, so the deletion causes no gap. The deletion can still
   * cause a gap if the projection continues earlier work, because that work may already reflect
   * some of the entity's events. This is the case for a projection with an {@linkplain
   * #withInitialOffset initial offset}. It is also the case for the rebuild of a projection without
   * a view, because such a rebuild does not discard the handler's earlier results.
   *
   * @return a source provider to pass to the factory methods of this class
   */
  public static <O, E> SourceProvider<O, E> acceptingGap(SourceProvider<O, E> sourceProvider) {
    return EnvelopeSource.ofJava(sourceProvider).acceptingGap();
  }

  private static <O, E> StoreProjection<O, E> create(
      ProjectionId id, SourceProvider<O, E> source, ProcessingStrategy<E> processing) {
    SupportedStack.requireForProjections();
    return new StoreProjection<>(id, EnvelopeSource.ofJava(source), processing);
  }
}
