package io.pekkoraft.internal.projection.rules;

import io.pekkoraft.internal.core.common.util.Namespace;
import io.pekkoraft.internal.core.common.util.PrintableText;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Commit;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Outcome;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Register;
import io.pekkoraft.internal.projection.state.ProjectionRequests.RetireInstance;
import io.pekkoraft.internal.projection.state.ProjectionState;
import io.pekkoraft.internal.projection.state.ProjectionState.Instance;
import io.pekkoraft.internal.projection.state.SliceHandover;
import io.pekkoraft.internal.store.Feed;
import io.pekkoraft.internal.store.SequenceConflict;
import io.pekkoraft.internal.store.schema.MutationBuilder;
import io.pekkoraft.internal.store.schema.RequestDecision;
import java.util.List;
import org.apache.pekko.Done;

/**
 * Decides which instance of a projection reads which tags and slices. An instance is the part of a
 * projection that has one {@code ProjectionId}, and its <em>sources</em> are the queries of the
 * event store that it reads. A projection may fill a <em>view</em>, which is a read model whose
 * rows are kept in the event store.
 *
 * <p>If two instances read the same events, or if an instance continued from its offset with a
 * different query, events could be processed twice or not at all. These rules decide whether such a
 * registration is allowed. When the number of instances changes, {@link SliceHandover} moves slices
 * between the instances, and these rules store the result.
 *
 * <p>{@link #retire} marks an instance as <em>given up</em>, which means that the instance has been
 * declared to no longer run. {@code Instance.isRetired} means something else: the instance reads
 * only slice ranges, but owns none of their slices.
 *
 * @param state the state of one build (the projection's data since its creation or a rebuild), with
 *     all instances
 */
record InstanceRules(ProjectionKeys keys, ProjectionState state) {
  /**
   * Records an instance with its sources. The instance receives each slice of these sources that is
   * free, such as a slice that is not assigned to any instance (see {@link SliceHandover}). A
   * request without sources keeps the recorded sources, and clears the mark that the instance is
   * given up.
   */
  RequestDecision<Done> register(Register request) {
    var before = state.instanceOrNew(request.key());
    if (request.sources().isEmpty()) {
      return change -> store(state.with(before.withGivenUp(false)), change);
    }
    requireSameNamespace(request, before);
    // Keep the recorded sources if the request lists only some of them. The application may open
    // its queries one after another, and the instance must keep the slices of a query that has not
    // been opened yet.
    var isKnown = before.sources().containsAll(request.sources());
    if (!isKnown) {
      state.instances().forEach(other -> requireNoOverlap(request, other));
    }
    var types = new EntityTypeRules(state, request.key(), request.sources());
    types.requireSameTypes();
    types.requireAddedTypesChecked(request.checkedTo());
    return claim(request.key(), isKnown ? before.sources() : request.sources());
  }

  /** Repeats the claim of an instance to the slices of its recorded sources. */
  RequestDecision<Done> claim(String key) {
    var instance = state.instance(key);
    if (instance.isEmpty()) {
      return change -> Done.done();
    }
    var sources = instance.get().sources();
    new EntityTypeRules(state, key, sources).requireSameTypes();
    return claim(key, sources);
  }

  private RequestDecision<Done> claim(String key, List<Feed> sources) {
    return change ->
        store(SliceHandover.claim(state, key, sources, change.timestampFor(0)), change);
  }

  RequestDecision<Boolean> retire(RetireInstance request) {
    var instance = state.instance(request.key());
    if (instance.isEmpty()
        || state.rebuilding().isPresent()
        || state.offsetOf(request.key()).revision() != request.basedOn()) {
      return change -> instance.filter(Instance::isGivenUp).isPresent();
    }
    return change -> {
      store(SliceHandover.giveUp(state, instance.get()), change);
      return true;
    };
  }

  /**
   * Extends the decision for a {@link Commit} (a request that stores offsets) with which an
   * operator or the application sets the offsets of instances.
   *
   * <p>For slices that an instance has taken over, the store records how far the former owner had
   * processed them, and the instance does not process those events again. If the commit moves the
   * offset backward, the returned decision also clears the former owner's progress, so that all
   * slices go back to the new offset; see {@link SliceHandover#offsetSet}. The offsets of
   * partitions of an external source, such as Kafka, have no slices and need no adjustment.
   */
  RequestDecision<Outcome> settingOffsets(Commit commit, RequestDecision<Outcome> decision) {
    return change -> {
      var outcome = decision.applyTo(change);
      for (var offset : commit.offsets()) {
        var isNew = outcome == Outcome.COMMITTED && !state.hasReached(offset);
        if (isNew && !offset.isOfPartition()) {
          store(SliceHandover.offsetSet(state, offset), change);
        }
      }
      return outcome;
    };
  }

  /**
   * Rejects an instance that would share its offset or its view with another namespace (tenant).
   * With a shared offset, each tenant would skip events when the other advances the offset. With a
   * shared view, the tenants would change each other's rows.
   */
  private void requireSameNamespace(Register request, Instance before) {
    if (isOfOtherNamespace(before, request)) {
      throw refusal(
          request,
          "has read the events of another namespace. Give the projections of each namespace their"
              + " own names.");
    }
    for (var other : state.instances()) {
      if (request.indexes().isPresent() && isOfOtherNamespace(other, request)) {
        throw refusal(
            request,
            "would share its rows with instance "
                + PrintableText.line(other.key())
                + ", which reads another namespace. Give the views of each namespace their own"
                + " names.");
      }
    }
  }

  static boolean isOfOtherNamespace(Instance instance, Register request) {
    var known = instance.sources().stream().map(feed -> Namespace.of(feed.name())).toList();
    return !known.isEmpty()
        && request.sources().stream().noneMatch(it -> known.contains(Namespace.of(it.name())));
  }

  /**
   * Checks the sources of the request for overlaps with the recorded sources of {@code other}. The
   * overlaps that the rules below reject could make the projection repeat or miss events. {@code
   * other} may be the requesting instance itself, in which case two sources with the same slice
   * range are always allowed.
   *
   * <p>Two queries by slices of one entity type may overlap, because {@link SliceHandover} then
   * moves the common slices from one instance to the other. However, their ranges must differ,
   * unless {@code other} reads only slice ranges and owns none of their slices.
   *
   * <p>For all other pairs of queries, the rule depends on whether the projection has a view. With
   * a view, an overlap in the sense of {@link Feed#mayOverlap} is rejected, because the view could
   * get the common events twice or not at all. Without a view, only a switch between a query by
   * slices and another kind of query, such as a query by tag, is rejected. A request that also
   * lists the recorded source reads both queries, so it is not a switch.
   */
  private void requireNoOverlap(Register request, Instance other) {
    var isSameKey = other.key().equals(request.key());
    var hasView = request.indexes().isPresent();
    for (var old : other.sources()) {
      for (var feed : request.sources()) {
        if (!feed.mayOverlap(old) || isSameKey && feed.hasSlicesOf(old)) {
          continue;
        }
        if (feed.isBySlices() && feed.kind() == old.kind()) {
          if (feed.equals(old) && !other.isRetired()) {
            throw sameSlices(request, other);
          }
        } else if (hasView) {
          throw overlapInView(request, other);
        } else if (feed.isBySlices() != old.isBySlices() && !request.sources().contains(old)) {
          throw otherKindOfQuery(request, other);
        }
      }
    }
  }

  /**
   * Returns the error for two instances with exactly the same slice range. This case is not treated
   * as a handover, because changing the number of instances produces different ranges. The two
   * instances may well be meant to do different work.
   */
  private SequenceConflict sameSlices(Register request, Instance other) {
    return refusal(
        request,
        "would read exactly the same slices as instance "
            + PrintableText.line(other.key())
            + ", but a projection processes each slice only once. If it replaces that instance,"
            + " give it the same key. If it serves a different purpose, give its projection another"
            + " name.");
  }

  private SequenceConflict overlapInView(Register request, Instance other) {
    return refusal(
        request,
        "may read events that instance "
            + PrintableText.line(other.key())
            + " has read by another query or under another key, so the view would get them twice or"
            + " not at all. Let the instances of a view read either different tags or slice ranges,"
            + " but not a mix of both. To change the queries, give the projection another name, or"
            + " run `pekko-raft ctl rebuild "
            + state.name()
            + "` when all nodes have this release.");
  }

  private SequenceConflict otherKindOfQuery(Register request, Instance other) {
    return refusal(
        request,
        "would repeat or miss events that instance "
            + PrintableText.line(other.key())
            + " has read by another kind of query. To move between tags and slices, give the"
            + " projection another name, and let it begin with RaftProjection.withInitialOffset.");
  }

  private SequenceConflict refusal(Register request, String reason) {
    return new SequenceConflict(
        "Instance "
            + PrintableText.line(request.key())
            + " of projection "
            + state.name()
            + " "
            + reason);
  }

  /** Writes the instances and offsets in {@code next} that differ from the stored state. */
  private Done store(ProjectionState next, MutationBuilder change) {
    for (var instance : next.instances()) {
      if (!state.instances().contains(instance)) {
        change.put(keys.instance(instance.key()), ProjectionRecords.encode(instance));
      }
    }
    for (var offset : next.offsets()) {
      if (!state.hasReached(offset)) {
        change.put(keys.offset(offset.key(), false), ProjectionRecords.encode(offset));
      }
    }
    return Done.done();
  }
}
