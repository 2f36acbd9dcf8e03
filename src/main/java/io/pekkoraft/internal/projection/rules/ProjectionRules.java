package io.pekkoraft.internal.projection.rules;

import static io.pekkoraft.internal.store.schema.RequestRules.result;

import io.pekkoraft.internal.projection.state.Gap;
import io.pekkoraft.internal.projection.state.ProjectionHolds;
import io.pekkoraft.internal.projection.state.ProjectionRequestHandler;
import io.pekkoraft.internal.projection.state.ProjectionRequests;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Backfill;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ChangeConsent;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ChangeRebuild;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ClaimSlices;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Clear;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Commit;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ImportProjection;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ListProjections;
import io.pekkoraft.internal.projection.state.ProjectionRequests.OrderSkip;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Outcome;
import io.pekkoraft.internal.projection.state.ProjectionRequests.PageSource;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Read;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ReadProjection;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ReadRows;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ReadSkips;
import io.pekkoraft.internal.projection.state.ProjectionRequests.RecordGap;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Register;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Registration;
import io.pekkoraft.internal.projection.state.ProjectionRequests.RollBack;
import io.pekkoraft.internal.projection.state.ProjectionRequests.RowPage;
import io.pekkoraft.internal.projection.state.ProjectionRequests.RowSample;
import io.pekkoraft.internal.projection.state.ProjectionRequests.SampleRows;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ScanRows;
import io.pekkoraft.internal.projection.state.ProjectionRequests.SetPaused;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Transaction;
import io.pekkoraft.internal.projection.state.ProjectionRequests.WatchProjection;
import io.pekkoraft.internal.projection.state.ProjectionRequests.WatchedState;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Write;
import io.pekkoraft.internal.projection.state.ProjectionState;
import io.pekkoraft.internal.projection.state.ProjectionState.Header;
import io.pekkoraft.internal.projection.state.ProjectionState.Instance;
import io.pekkoraft.internal.projection.state.ProjectionState.Origin;
import io.pekkoraft.internal.projection.state.ProjectionState.Pause;
import io.pekkoraft.internal.projection.state.RowKeys;
import io.pekkoraft.internal.projection.state.Skip;
import io.pekkoraft.internal.projection.state.ViewState;
import io.pekkoraft.internal.projection.state.ViewState.Release;
import io.pekkoraft.internal.projection.state.ViewState.Table;
import io.pekkoraft.internal.store.EventRequest.ProjectionRequest;
import io.pekkoraft.internal.store.Holds;
import io.pekkoraft.internal.store.SequenceConflict;
import io.pekkoraft.internal.store.replica.ReadHandle;
import io.pekkoraft.internal.store.schema.Decision;
import io.pekkoraft.internal.store.schema.Keys;
import io.pekkoraft.internal.store.schema.MutationBuilder;
import io.pekkoraft.internal.store.schema.ProjectionDecider;
import io.pekkoraft.internal.store.schema.WriterHandover;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.Stream;
import org.apache.pekko.Done;
import org.jspecify.annotations.Nullable;

/** Decides the requests of one projection. {@link Commits} and {@link Rows} have those for rows. */
public final class ProjectionRules
    implements ProjectionRequestHandler.OfWrite<Decision<?>>, ProjectionRequestHandler.OfRead {
  /** These rules in the form in which the writers of the store call them. */
  public static final ProjectionDecider DECIDER = new Decider();

  private final String name;
  private final ReadHandle store;

  /** As it is stored, with the served generation. */
  private final Header stored;

  /** Of the generation that the request names, or of the served one if that has ended. */
  private final Header header;

  private final ProjectionKeys keys;

  /** Null until it is read. */
  private @Nullable Optional<ViewState> view;

  private ProjectionRules(String name, ReadHandle store) {
    this(name, ProjectionRequests.SERVED, store);
  }

  private ProjectionRules(String name, long generation, ReadHandle store) {
    this.name = name;
    this.store = store;
    this.stored =
        store.get(ProjectionKeys.header(name)).map(ProjectionRecords::header).orElse(Header.NONE);
    this.header = stored.ofRebuild().filter(it -> it.generation() == generation).orElse(stored);
    this.keys = new ProjectionKeys(name, header.generation());
  }

  private static Decision<?> decide(Write<?> write, ReadHandle store) {
    var rules = new ProjectionRules(write.name(), write.inGeneration(), store);
    return rules.finishLargeChange().orElseGet(() -> write.decideBy(rules));
  }

  private static Decision<?> decide(Read<?> read, ReadHandle store) {
    var rules = new ProjectionRules(read.name(), read.inGeneration(), store);
    return rules.mustWait(read) ? ProjectionRules::waitForSweep : result(read.answerBy(rules));
  }

  /** Continues a large change, or else removes keys of the generations that have ended. */
  private static Decision<?> sweep(String name, ReadHandle store) {
    var rules = new ProjectionRules(name, store);
    return rules.finishLargeChange().orElseGet(() -> rules.generations().sweep());
  }

  /**
   * It precedes any other write of the projection, in whichever generation: see {@link ViewChange}.
   */
  private Optional<Decision<?>> finishLargeChange() {
    var served = header == stored ? this : new ProjectionRules(name, store);
    return served.live().stream()
        .filter(ProjectionRules::hasUnfinishedChange)
        .findAny()
        .map(it -> ViewChange.applySome(it.keys, it.view().orElseThrow().largeChange(), store));
  }

  private boolean hasUnfinishedChange() {
    return view().filter(it -> it.largeChange().isUnfinished()).isPresent();
  }

  /**
   * Rows are half changed while a large change is applied. The state is as before that change,
   * which suits all but an instance that is about to continue from its offset.
   */
  private boolean mustWait(Read<?> read) {
    if (read instanceof ReadProjection state) {
      return state.key().isPresent()
          && !state.mayBeStale()
          && live().stream().anyMatch(ProjectionRules::hasUnfinishedChange);
    }
    return !(read instanceof WatchProjection) && hasUnfinishedChange();
  }

  private static Done waitForSweep(MutationBuilder change) {
    change.followWith(MutationBuilder.FollowUp.WAIT);
    return Done.done();
  }

  /** The data with the unfinished change of the served generation, if that has one. */
  static ReadHandle withWholeChanges(String name, ReadHandle store) {
    var rules = new ProjectionRules(name, store);
    return rules.hasUnfinishedChange()
        ? ViewChange.asIfApplied(rules.keys, rules.view().orElseThrow().largeChange(), store)
        : store;
  }

  @Override
  public Decision<?> commit(Commit commit) {
    var instance = commit.transaction().flatMap(Transaction::instance);
    var isPaused = instance.isPresent() && state(instance).pauseOf(instance).isPaused();
    var isFrozen = header.isFrozen() && !commit.offsets().isEmpty();
    if (isPaused || isFrozen || commit.generation() != header.generation()) {
      return result(Outcome.INTERRUPTED);
    }
    var decision = Commits.decide(commit, keys, view(), store);
    var isOfOperator = commit.offsets().stream().anyMatch(offset -> offset.run() == 0);
    return isOfOperator ? instances().settingOffsets(commit, decision) : decision;
  }

  @Override
  public Decision<?> claimSlices(ClaimSlices request) {
    return request.generation() == header.generation()
        ? instances().claim(request.key())
        : result(Done.done());
  }

  @Override
  public Decision<?> backfill(Backfill request) {
    return request.generation() == header.generation()
        ? Commits.decide(request, keys, view().orElseThrow(), store)
        : result(false);
  }

  @Override
  public Decision<?> orderSkip(OrderSkip request) {
    return request.inGeneration() == header.generation()
        ? new SkipRules(keys, store).order(request.instance(), request.offset())
        : result(false);
  }

  @Override
  public Decision<?> changeRebuild(ChangeRebuild request) {
    return generations().decide(request);
  }

  @Override
  public Decision<?> clear(Clear request) {
    return generations().clear(request);
  }

  private InstanceRules instances() {
    return new InstanceRules(keys, state(Optional.empty()));
  }

  private Generations generations() {
    return new Generations(name, stored, store);
  }

  /** The rules of the generation that a rebuild is filling beside this one. */
  private Optional<ProjectionRules> rebuilding() {
    return header.ofRebuild().map(it -> new ProjectionRules(name, it.generation(), store));
  }

  private List<ProjectionRules> live() {
    return Stream.concat(Stream.of(this), rebuilding().stream()).toList();
  }

  @Override
  public ProjectionState readProjection(ReadProjection request) {
    return state(request.key());
  }

  @Override
  public WatchedState watchProjection(WatchProjection request) {
    return new WatchedState(WriterHandover.lastOffset(store), stateOf(name, store));
  }

  @Override
  public List<Skip> readSkips(ReadSkips request) {
    return request.inGeneration() == header.generation()
        ? new SkipRules(keys, store).list()
        : List.of();
  }

  @Override
  public RowPage readRows(ReadRows request) {
    return new Rows(keys, store)
        .read(request.keys(), sourceOf(RowKeys.tableOf(request.keys().get(0))));
  }

  @Override
  public List<RowPage> scanRows(ScanRows request) {
    request.scans().forEach(it -> it.range().index().ifPresent(this::requireComplete));
    return new Rows(keys, store).scan(request.scans(), this::sourceOf);
  }

  @Override
  public RowSample sampleRows(SampleRows request) {
    var complete = view().orElse(ViewState.EMPTY).indexes().complete();
    return new RowSample(
        complete, new Rows(keys, store).sample(request.table(), request.isFromEnd()));
  }

  private PageSource sourceOf(String table) {
    var state = view().orElse(ViewState.EMPTY);
    return new PageSource(
        header.clearedIn(), state.largeChange().number(), state.table(table).map(Table::keyType));
  }

  private void requireComplete(String index) {
    if (!view().orElse(ViewState.EMPTY).isComplete(index)) {
      throw new SequenceConflict(
          "Index "
              + index
              + " of view "
              + name
              + " does not have all rows yet. The view's projection fills it"
              + " once all nodes that run the projection declare the index. Try again then.");
    }
  }

  static List<ProjectionState> list(ReadHandle store) {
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

  static ProjectionState stateOf(String name, ReadHandle store) {
    return new ProjectionRules(name, store).state(Optional.empty());
  }

  private Optional<ViewState> view() {
    if (view == null) {
      view = store.get(keys.view()).map(ProjectionRecords::view);
    }
    return view;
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
        offsets.map(ProjectionRecords::offset).toList(),
        new SkipRules(keys, store).summary(),
        gapIn(keys),
        store.get(keys.formerSources()).map(ProjectionRecords::feeds).orElse(List.of()),
        rebuilding().map(it -> it.state(key)));
  }

  private Gap gapIn(ProjectionKeys generation) {
    return store.get(generation.gap()).map(ProjectionRecords::gap).orElse(Gap.NONE);
  }

  @Override
  public Decision<Done> recordGap(RecordGap request) {
    return changeGap(
        request.generation(),
        (gap, now) -> request.isAccepted() ? gap.withAcceptedTo(now) : gap.missed());
  }

  @Override
  public Decision<Done> changeConsent(ChangeConsent request) {
    return changeGap(
        request.generation(),
        (gap, now) ->
            switch (request.step()) {
              case GIVE -> gap.withConsentTo(now);
              case USE -> gap.withAcceptedTo(gap.consentTo());
            });
  }

  /**
   * @param next gets the stored gap, and the offset of this write
   */
  private Decision<Done> changeGap(long generation, BiFunction<Gap, Long, Gap> next) {
    if (generation != stored.nextGeneration()
        && live().stream().noneMatch(it -> it.header.generation() == generation)) {
      return change -> Done.done();
    }
    var at = new ProjectionKeys(name, generation);
    var before = gapIn(at);
    return change -> {
      change.put(at.gap(), ProjectionRecords.encode(next.apply(before, change.nextOffset())));
      return Done.done();
    };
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

  @Override
  public Decision<Done> importProjection(ImportProjection request) {
    var state = request.state();
    return change -> {
      if (!header.exists() && state.header().generation() == header.generation()) {
        put(stored.withOrigin(state.header().origin()).withPause(state.header().pause()), change);
        state.view().ifPresent(view -> change.put(keys.view(), ProjectionRecords.encode(view)));
        state.instances().forEach(instance -> put(instance, change));
        if (!state.gap().equals(Gap.NONE)) {
          change.put(keys.gap(), ProjectionRecords.encode(state.gap()));
        }
        if (!state.formerSources().isEmpty()) {
          change.put(keys.formerSources(), ProjectionRecords.encodeFeeds(state.formerSources()));
        }
        if (state.skips().hasUnlisted()) {
          change.put(keys.skips(), ProjectionRecords.encode(state.skips()));
        }
        for (var offset : state.offsets()) {
          change.put(
              keys.offset(offset.key(), offset.isOfPartition()), ProjectionRecords.encode(offset));
        }
      }
      return Done.done();
    };
  }

  @Override
  public Decision<Registration> register(Register request) {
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
    var instance = new InstanceRules(keys, state).register(request);
    var newest = newestWith(request.release());
    var view = withTablesOf(request, state);
    return change -> {
      var registration = new Registration(change.nextOffset(), change.room());
      if (!header.exists()) {
        put(stored.withOrigin(Origin.CREATED), change);
      }
      instance.applyTo(change);
      if (request.indexes().isPresent()) {
        // An index that the instance lacks stays complete until the instance writes a row.
        var ids = request.indexes().get();
        var next =
            view.indexes().complete().containsAll(ids)
                ? view
                : view.declaring(ids, registration.run());
        change.put(keys.view(), ProjectionRecords.encode(next.withNewest(newest)));
      }
      return registration;
    };
  }

  /** Refuses other keys for a table, because neither release could read those of the other. */
  private ViewState withTablesOf(Register request, ProjectionState state) {
    var next = state.view().orElse(ViewState.EMPTY);
    var hasBegun =
        !next.tables().isEmpty() && state.offsets().stream().anyMatch(it -> it.value().isPresent());
    var declared = request.tables().stream().map(Table::name).toList();
    for (var table : next.tables()) {
      if (hasBegun && !declared.isEmpty() && !declared.contains(table.name())) {
        next =
            next.with(new Table(table.name(), table.keyType(), true, table.rows(), table.bytes()));
      }
    }
    for (var table : request.tables()) {
      var known = next.table(table.name());
      if (known.isEmpty()) {
        next = next.with(new Table(table.name(), table.keyType(), hasBegun, 0, 0));
      } else if (!known.get().keyType().equals(table.keyType())) {
        throw new SequenceConflict(
            (table.name().isEmpty() ? "View " : "Table " + table.name() + " of view ")
                + name
                + " has keys of the type "
                + known.get().keyType()
                + ", but this release declares "
                + table.keyType()
                + ". Declare a new table for the new keys, or run `pekko-raft ctl rebuild "
                + name
                + "` when all nodes have this release.");
      }
    }
    return next;
  }

  /** Refuses a release that the versions of the rows could not keep from doing harm. */
  private Release newestWith(Release own) {
    var newest = newest();
    if (own.equals(Release.NONE)) {
      return newest;
    }
    if (own.version() == newest.version() && !own.equals(newest)) {
      throw new SequenceConflict(
          "The rows of view "
              + name
              + " have other fields or tables than in another release with version "
              + own.version()
              + ", so one release would drop the fields of the other. Declare the view in the"
              + " newer release with withVersion("
              + (own.version() + 1)
              + ").");
    }
    var served = new ProjectionRules(name, store).newest();
    if (header.isOfRebuild() && own.version() < served.version()) {
      throw new SequenceConflict(
          "The rebuild of view "
              + name
              + " waits for a release with version "
              + served.version()
              + ", but this node has version "
              + own.version()
              + ". If you have rolled back, run `pekko-raft ctl roll-back "
              + name
              + "`.");
    }
    return own.version() > newest.version() ? own : newest;
  }

  private Release newest() {
    return view().map(ViewState::newest).orElse(Release.NONE);
  }

  @Override
  public Decision<Done> rollBack(RollBack request) {
    var views = new LinkedHashMap<ProjectionKeys, ViewState>();
    live().forEach(it -> it.view().ifPresent(view -> views.put(it.keys, view)));
    views.values().removeIf(view -> view.newest().version() > request.version());
    return change -> {
      views.forEach(
          (at, view) ->
              change.put(at.view(), ProjectionRecords.encode(view.withNewest(Release.NONE))));
      return Done.done();
    };
  }

  private void requireExactView(Register request, ProjectionState state) {
    var hasView = request.indexes().isPresent();
    // Only an instance with a view takes part in the rebuild of one.
    var remedy =
        " Give the projection another name, or run `pekko-raft ctl rebuild "
            + name
            + "` when all nodes have this version"
            + (hasView ? "." : ", and then again with --finish.");
    if (hasView ? state.view().isEmpty() && !state.offsets().isEmpty() : state.view().isPresent()) {
      throw new SequenceConflict(
          "Projection "
              + name
              + " can't continue "
              + (hasView ? "with" : "without")
              + " a view, because the view would lack events before its offsets."
              + remedy);
    }
  }

  @Override
  public Decision<Boolean> setPaused(SetPaused request) {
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
              key -> state.live().forEach(it -> pauseInstance(it, key, pause, change)),
              () -> put(stored.withPause(pause), change));
      return pause.isPaused();
    };
  }

  private void pauseInstance(
      ProjectionState generation, String key, Pause pause, MutationBuilder change) {
    change.put(
        new ProjectionKeys(name, generation.header().generation()).instance(key),
        ProjectionRecords.encode(generation.instanceOrNew(key).withPause(pause)));
  }

  private void put(Header next, MutationBuilder change) {
    change.put(ProjectionKeys.header(name), ProjectionRecords.encode(next));
  }

  private void put(Instance instance, MutationBuilder change) {
    change.put(keys.instance(instance.key()), ProjectionRecords.encode(instance));
  }

  private static final class Decider implements ProjectionDecider {
    @Override
    public Decision<?> decide(ProjectionRequest<?> request, ReadHandle handle) {
      if (request instanceof Write<?> write) {
        return ProjectionRules.decide(write, handle);
      } else if (request instanceof Read<?> read) {
        return ProjectionRules.decide(read, handle);
      } else if (request instanceof ListProjections) {
        return result(list(handle));
      }
      throw new IllegalArgumentException("There is no rule for " + request + ".");
    }

    @Override
    public Decision<?> sweep(String projection, ReadHandle handle) {
      return ProjectionRules.sweep(projection, handle);
    }

    @Override
    public Holds holds(ReadHandle handle) {
      return ProjectionHolds.of(list(handle));
    }
  }
}
