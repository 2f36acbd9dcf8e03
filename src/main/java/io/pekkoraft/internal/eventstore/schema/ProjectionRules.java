package io.pekkoraft.internal.eventstore.schema;

import static io.pekkoraft.internal.eventstore.schema.RequestRules.result;

import io.pekkoraft.internal.common.util.Namespace;
import io.pekkoraft.internal.eventstore.EventRequest;
import io.pekkoraft.internal.eventstore.EventRequest.ProjectionRead;
import io.pekkoraft.internal.eventstore.EventRequest.ProjectionWrite;
import io.pekkoraft.internal.eventstore.EventRequest.Sweep;
import io.pekkoraft.internal.eventstore.Feed;
import io.pekkoraft.internal.eventstore.ImportRequests.ImportProjection;
import io.pekkoraft.internal.eventstore.ProjectionRequests;
import io.pekkoraft.internal.eventstore.ProjectionRequests.Backfill;
import io.pekkoraft.internal.eventstore.ProjectionRequests.Clear;
import io.pekkoraft.internal.eventstore.ProjectionRequests.Commit;
import io.pekkoraft.internal.eventstore.ProjectionRequests.FindDeletions;
import io.pekkoraft.internal.eventstore.ProjectionRequests.ListProjections;
import io.pekkoraft.internal.eventstore.ProjectionRequests.Outcome;
import io.pekkoraft.internal.eventstore.ProjectionRequests.ReadProjection;
import io.pekkoraft.internal.eventstore.ProjectionRequests.ReadRows;
import io.pekkoraft.internal.eventstore.ProjectionRequests.Register;
import io.pekkoraft.internal.eventstore.ProjectionRequests.Registration;
import io.pekkoraft.internal.eventstore.ProjectionRequests.RowSample;
import io.pekkoraft.internal.eventstore.ProjectionRequests.SampleRows;
import io.pekkoraft.internal.eventstore.ProjectionRequests.ScanRows;
import io.pekkoraft.internal.eventstore.ProjectionRequests.SetPaused;
import io.pekkoraft.internal.eventstore.ProjectionRequests.Transaction;
import io.pekkoraft.internal.eventstore.ProjectionState;
import io.pekkoraft.internal.eventstore.ProjectionState.Header;
import io.pekkoraft.internal.eventstore.ProjectionState.Instance;
import io.pekkoraft.internal.eventstore.ProjectionState.Origin;
import io.pekkoraft.internal.eventstore.ProjectionState.Pause;
import io.pekkoraft.internal.eventstore.SequenceConflict;
import io.pekkoraft.internal.eventstore.ViewState;
import io.pekkoraft.internal.eventstore.replica.StoreView;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;
import org.apache.pekko.Done;

/** Decides the requests of one projection. {@link Commits} and {@link Rows} have those for rows. */
final class ProjectionRules {
  private final String name;
  private final StoreView store;
  private final Header header;
  private final ProjectionKeys keys;

  private ProjectionRules(String name, StoreView store) {
    this.name = name;
    this.store = store;
    this.header =
        store.get(ProjectionKeys.header(name)).map(ProjectionRecords::header).orElse(Header.NONE);
    this.keys = new ProjectionKeys(name, header.generation());
  }

  /** Empty if the request does not concern projections. */
  static Optional<Decision<?>> decide(EventRequest<?> request, StoreView store) {
    if (request instanceof ProjectionWrite<?> write) {
      return Optional.of(new ProjectionRules(write.name(), store).decide(write));
    } else if (request instanceof ProjectionRead<?> read) {
      return Optional.of(result(new ProjectionRules(read.name(), store).answer(read)));
    } else if (request instanceof ListProjections) {
      return Optional.of(result(list(store)));
    } else if (request instanceof FindDeletions find) {
      return Optional.of(result(DeletionMarks.find(find, store)));
    } else if (request instanceof Sweep sweep) {
      return ProjectionRequests.nameOf(sweep.persistenceId())
          .map(it -> new ProjectionRules(it, store).sweep());
    }
    return Optional.empty();
  }

  private Decision<?> decide(ProjectionWrite<?> write) {
    if (write instanceof Commit commit) {
      var instance = commit.transaction().flatMap(Transaction::instance);
      var isPaused = instance.isPresent() && state(instance).pauseOf(instance).isPaused();
      return isPaused || commit.generation() != header.generation()
          ? result(Outcome.INTERRUPTED)
          : Commits.decide(commit, keys, view(), store);
    } else if (write instanceof Backfill backfill) {
      return backfill.generation() == header.generation()
          ? Commits.decide(backfill, keys, view().orElseThrow(), store)
          : result(false);
    } else if (write instanceof Register register) {
      return register(register);
    } else if (write instanceof ImportProjection imported) {
      return create(imported.state());
    }
    return write instanceof SetPaused pause ? setPaused(pause) : clear((Clear) write);
  }

  private Object answer(ProjectionRead<?> read) {
    if (read instanceof ReadRows rows) {
      return new Rows(keys, store).read(rows.keys());
    } else if (read instanceof ScanRows scan) {
      scan.index().ifPresent(this::requireComplete);
      return new Rows(keys, store).scan(scan, header.generation());
    } else if (read instanceof SampleRows sample) {
      var complete = view().orElse(ViewState.EMPTY).indexes().complete();
      return new RowSample(complete, new Rows(keys, store).sample(sample.isFromEnd()));
    }
    return state(((ReadProjection) read).key());
  }

  private void requireComplete(String index) {
    if (view()
        .filter(view -> view.rows() > 0 && !view.indexes().complete().contains(index))
        .isPresent()) {
      throw new SequenceConflict(
          "Index "
              + index
              + " of view "
              + name
              + " does not have all rows yet. The view's projection fills it"
              + " once all nodes that run the projection declare the index. Try again then.");
    }
  }

  private static List<ProjectionState> list(StoreView store) {
    var names = new ArrayList<String>();
    store.scan(
        ProjectionKeys.HEADERS,
        Keys.endOf(ProjectionKeys.HEADERS),
        (key, value) -> names.add(Keys.idOf(key)));
    return names.stream()
        .map(it -> stateOf(it, store))
        .filter(state -> state.header().exists())
        .toList();
  }

  static ProjectionState stateOf(String name, StoreView store) {
    return new ProjectionRules(name, store).state(Optional.empty());
  }

  private Optional<ViewState> view() {
    return store.get(keys.view()).map(ProjectionRecords::view);
  }

  private ProjectionState state(Optional<String> key) {
    var offsets =
        Stream.concat(
            values(key, it -> keys.offset(it, false)),
            values(Optional.empty(), it -> keys.offset(it, true)));
    return new ProjectionState(
        name,
        header,
        view(),
        values(key, keys::instance).map(ProjectionRecords::instance).toList(),
        offsets.map(ProjectionRecords::offset).toList());
  }

  /** The value of one key of a kind, or those of all. */
  private Stream<byte[]> values(Optional<String> key, Function<String, byte[]> kind) {
    if (key.isPresent()) {
      return store.get(kind.apply(key.get())).stream();
    }
    var all = new ArrayList<byte[]>();
    store.scan(kind.apply(""), Keys.endOf(kind.apply("")), (it, value) -> all.add(value));
    return all.stream();
  }

  private Decision<Done> create(ProjectionState state) {
    return change -> {
      if (!header.exists() && state.header().generation() == header.generation()) {
        put(state.header(), change);
        state.view().ifPresent(view -> change.put(keys.view(), ProjectionRecords.encode(view)));
        state.instances().forEach(instance -> put(instance, change));
        for (var offset : state.offsets()) {
          change.put(
              keys.offset(offset.key(), offset.isOfPartition()), ProjectionRecords.encode(offset));
        }
      }
      return Done.done();
    };
  }

  private Decision<Registration> register(Register request) {
    if (request.generation() != header.generation()) {
      return change -> new Registration(0, change.room()); // Its first commit is refused.
    }
    if (header.origin() == Origin.OUTDATED) {
      throw new SequenceConflict(
          "Projection "
              + name
              + " can't continue, because its source was edited in the export that this store was"
              + " imported from. Run `pekko-raft ctl rebuild "
              + name
              + "`.");
    }
    var state = state(Optional.empty());
    requireExactView(request, state);
    var before = instanceOrNew(state, request.key());
    var sources = request.sources().isEmpty() ? before.sources() : request.sources();
    requireSameNamespace(before, sources);
    return change -> {
      var registration = new Registration(change.nextOffset(), change.room());
      if (!header.exists()) {
        put(new Header(header.generation(), Origin.CREATED, header.pause()), change);
      }
      put(new Instance(request.key(), before.pause(), sources), change);
      if (request.indexes().isPresent()) {
        // An index that the instance lacks stays complete until the instance writes a row.
        var ids = request.indexes().get();
        var view = state.view().orElse(ViewState.EMPTY);
        var next =
            view.indexes().complete().containsAll(ids)
                ? view
                : view.declaring(ids, registration.run());
        change.put(keys.view(), ProjectionRecords.encode(next));
      }
      return registration;
    };
  }

  private void requireExactView(Register request, ProjectionState state) {
    var remedy =
        " Give the projection another name, or run `pekko-raft ctl rebuild "
            + name
            + "` when all nodes have this version.";
    var hasView = request.indexes().isPresent();
    if (hasView ? state.view().isEmpty() && !state.offsets().isEmpty() : state.view().isPresent()) {
      throw new SequenceConflict(
          "Projection "
              + name
              + " can't continue "
              + (hasView ? "with" : "without")
              + " a view, because the view would lack events before its offsets."
              + remedy);
    }
    for (var other : hasView ? state.instances() : List.<Instance>of()) {
      for (var old : other.sources()) {
        var isSameKey = other.key().equals(request.key());
        if (request.sources().stream()
            .anyMatch(feed -> feed.mayOverlap(old) && !(isSameKey && feed.hasSlicesOf(old)))) {
          throw new SequenceConflict(
              "Instance "
                  + request.key()
                  + " of projection "
                  + name
                  + " may read events that instance "
                  + other.key()
                  + " has read by another query or under another key, so the view would get them"
                  + " twice or not at all. Let the instances of a view read either different tags,"
                  + " or different types or slices."
                  + remedy);
        }
      }
    }
  }

  /**
   * Two tenants under one id would share their rows, and each would skip events by the other's
   * offset.
   */
  private void requireSameNamespace(Instance before, List<Feed> sources) {
    var known = before.sources().stream().map(feed -> Namespace.of(feed.name())).toList();
    if (!known.isEmpty()
        && sources.stream().noneMatch(feed -> known.contains(Namespace.of(feed.name())))) {
      throw new SequenceConflict(
          "Instance "
              + before.key()
              + " of projection "
              + name
              + " has read the events of another namespace. Give the projections of each namespace"
              + " their own names.");
    }
  }

  private Decision<Boolean> setPaused(SetPaused request) {
    var state = state(request.key());
    var before = state.pauseOf(request.key());
    return change -> {
      if (before.at() != request.basedOn()) {
        return before.isPaused();
      }
      var pause = new Pause(request.isPaused(), change.nextOffset());
      request
          .key()
          .ifPresentOrElse(
              key -> put(new Instance(key, pause, instanceOrNew(state, key).sources()), change),
              () -> put(new Header(header.generation(), header.origin(), pause), change));
      return pause.isPaused();
    };
  }

  private static Instance instanceOrNew(ProjectionState state, String key) {
    return state.instance(key).orElse(new Instance(key, Pause.NEVER, List.of()));
  }

  /** The new header hides the old keys at once. They are swept afterwards, batch by batch. */
  private Decision<Done> clear(Clear request) {
    var sweepFrom = store.get(sweepMark()).orElse(keys.prefix);
    return change -> {
      if (request.generation() == header.generation()) {
        var next = header.generation() + 1;
        put(
            request.drops()
                ? new Header(next, Origin.NONE, Pause.NEVER)
                : new Header(next, Origin.REBUILT, header.pause()),
            change);
        change.delete(keys.view()); // The deadline of an erasure counts from the first deleted key.
        change.put(sweepMark(), sweepFrom);
        change.followWith(MutationBuilder.FollowUp.SWEEP);
      }
      return Done.done();
    };
  }

  /**
   * The mark has the next key to delete, so that no batch passes the keys that are deleted already.
   */
  private Decision<Done> sweep() {
    var garbage = new Garbage();
    var visited = new ArrayDeque<byte[]>();
    store.scan(
        store.get(sweepMark()).orElse(keys.prefix),
        keys.prefix,
        (key, value) -> {
          visited.add(key);
          return garbage.offer(key, value.length, List.of());
        });
    return change -> {
      garbage.deleteIn(change);
      if (garbage.hasMore()) {
        change.put(sweepMark(), visited.getLast());
        change.followWith(MutationBuilder.FollowUp.SWEEP);
      } else {
        change.delete(sweepMark());
      }
      return Done.done();
    };
  }

  private byte[] sweepMark() {
    return new Keys(ProjectionRequests.idOf(name)).sweepMark();
  }

  private void put(Header next, MutationBuilder change) {
    change.put(ProjectionKeys.header(name), ProjectionRecords.encode(next));
  }

  private void put(Instance instance, MutationBuilder change) {
    change.put(keys.instance(instance.key()), ProjectionRecords.encode(instance));
  }
}
