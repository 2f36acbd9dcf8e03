package io.pekkoraft.internal.projection.rules;

import io.pekkoraft.internal.projection.state.ProjectionGap;
import io.pekkoraft.internal.projection.state.ProjectionRequests;
import io.pekkoraft.internal.projection.state.ProjectionState;
import io.pekkoraft.internal.projection.state.ProjectionState.Header;
import io.pekkoraft.internal.projection.state.SourcePositions;
import io.pekkoraft.internal.projection.state.ViewState;
import io.pekkoraft.internal.store.Feed.Position;
import io.pekkoraft.internal.store.ProjectionIds;
import io.pekkoraft.internal.store.replica.ReadHandle;
import io.pekkoraft.internal.store.schema.Keys;
import io.pekkoraft.internal.store.schema.MutationBuilder;
import io.pekkoraft.internal.store.schema.WriterHandover;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reads one build of a projection from the data of the Raft group that stores the projection.
 * Classes such as {@link ProjectionRules} use this class to handle requests that read or change a
 * projection, such as a request to store its offsets or to pause it.
 *
 * <p>A <em>build</em> consists of the offsets and rows of a projection since it was created or
 * since a rebuild started. Readers use the <em>served</em> build. While a view (the tables that a
 * projection fills) is being rebuilt, a second build is filled next to the served build. An
 * <em>instance</em> is the part of a projection that has one {@code ProjectionId}, and is
 * identified by the key of that id.
 *
 * <p>A {@code StoredBuild} caches what it has read, so it must not be used after the store has
 * changed.
 */
final class StoredBuild {
  private final String name;
  private final ReadHandle store;
  private final Header servedHeader;
  private final Header header;
  private final ProjectionKeys keys;

  /** The cached result of {@link #view()}, or null until that method is first called. */
  private @Nullable Optional<ViewState> view;

  private @Nullable Progress progress;

  /**
   * How far the instances of a build have processed their sources.
   *
   * @param asOf the offset of the group's last write
   */
  record Progress(ProjectionState state, List<Position> positions, long asOf) {}

  /**
   * Selects the build with the given number if a rebuild is filling it, and otherwise the served
   * build.
   */
  StoredBuild(String name, long buildNumber, ReadHandle store) {
    this.name = name;
    this.store = store;
    this.servedHeader =
        store.get(ProjectionKeys.header(name)).map(ProjectionRecords::header).orElse(Header.NONE);
    this.header =
        servedHeader.ofRebuild().filter(it -> it.buildNumber() == buildNumber).orElse(servedHeader);
    this.keys = new ProjectionKeys(name, header.buildNumber());
  }

  /** Returns the served build, which is the build that readers see. */
  static StoredBuild served(String name, ReadHandle store) {
    return new StoredBuild(name, ProjectionRequests.SERVED, store);
  }

  static List<ProjectionState> list(ReadHandle store) {
    return names(store).stream()
        .map(it -> stateOf(it, store))
        .filter(state -> state.header().exists())
        .toList();
  }

  /**
   * Returns the names of the projections that are marked for a sweep. A sweep is a background task
   * that deletes the keys of discarded builds. It also finishes large changes to a view. A change
   * that does not fit into one Raft command is applied in several steps, and the sweep performs the
   * steps that remain (see {@link LargeChangeRules}).
   */
  static List<String> listUnswept(ReadHandle store) {
    return names(store).stream()
        .filter(it -> store.get(new Keys(ProjectionIds.idOf(it)).sweepMark()).isPresent())
        .toList();
  }

  /**
   * Returns the names of all projections that have a header record, which is the record that names
   * a projection's current builds. This includes projections that an operator has dropped, because
   * they keep their header.
   */
  private static List<String> names(ReadHandle store) {
    var names = new ArrayList<String>();
    store.scan(
        ProjectionKeys.HEADERS,
        Keys.endOf(ProjectionKeys.HEADERS),
        (key, value) -> names.add(Keys.idOf(key)));
    return names;
  }

  static ProjectionState stateOf(String name, ReadHandle store) {
    return served(name, store).state(Optional.empty());
  }

  String name() {
    return name;
  }

  ReadHandle store() {
    return store;
  }

  ProjectionKeys keys() {
    return keys;
  }

  /**
   * Returns the header of this build. For a build that a rebuild is filling, the header is derived
   * from {@link #servedHeader}.
   */
  Header header() {
    return header;
  }

  /** Returns the projection's header as it is stored, which names the served build. */
  Header servedHeader() {
    return servedHeader;
  }

  /**
   * Returns true if this build has the given number. The result is false if a request names a build
   * that has been discarded, in which case the constructor has selected the served build instead.
   */
  boolean is(long buildNumber) {
    return buildNumber == header.buildNumber();
  }

  StoredBuild served() {
    return header == servedHeader ? this : served(name, store);
  }

  /**
   * Returns this build and, if this is the served build and a rebuild is in progress, the build
   * that the rebuild is filling.
   */
  List<StoredBuild> live() {
    return Stream.concat(Stream.of(this), rebuilding().stream()).toList();
  }

  private Optional<StoredBuild> rebuilding() {
    return header.ofRebuild().map(it -> new StoredBuild(name, it.buildNumber(), store));
  }

  Optional<ViewState> view() {
    if (view == null) {
      view = store.get(keys.view()).map(ProjectionRecords::view);
    }
    return view;
  }

  Progress progress() {
    if (progress == null) {
      var state = state(Optional.empty());
      progress = new Progress(state, SourcePositions.of(state), WriterHandover.lastOffset(store));
    }
    return progress;
  }

  /**
   * Reads the state of this build.
   *
   * @param key the key of the only instance to read. If empty, the state includes all instances
   */
  ProjectionState state(Optional<String> key) {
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
        gapIn(keys).withRejections(rejections()),
        store.get(keys.formerSources()).map(ProjectionRecords::feeds).orElse(List.of()),
        rebuilding().map(it -> it.state(key)));
  }

  /**
   * Returns true if an instance is paused, either individually or as part of the whole projection.
   * This is checked each time an instance commits changes to a view, so the method reads the
   * instance's record instead of the whole state.
   */
  boolean isPaused(String instance) {
    var key = Optional.of(instance);
    var instances = values(key, keys::instance).map(ProjectionRecords::instance).toList();
    return new ProjectionState(name, header, view(), instances, List.of()).pauseOf(key).isPaused();
  }

  /**
   * Reads the record of the events that a build has missed or is allowed to miss, for example
   * because they were deleted before the build read them.
   *
   * @param buildKeys the storage keys of any build of this projection. The build need not have
   *     started: if an operator forces a rebuild, the record is written before the new build starts
   */
  ProjectionGap gapIn(ProjectionKeys buildKeys) {
    return store.get(buildKeys.gap()).map(ProjectionRecords::gap).orElse(ProjectionGap.NONE);
  }

  /**
   * Returns the instances that are recorded as unable to start because events of their source had
   * been deleted. The application's reads of the view fail while the served build has such an
   * instance, so each of these reads checks the list. The list is therefore stored apart from the
   * rest of the {@link ProjectionGap}, which these reads do not need.
   */
  List<ProjectionGap.Rejection> rejections() {
    return store.get(keys.rejections()).map(ProjectionRecords::rejections).orElse(List.of());
  }

  /**
   * Returns the value of one record of a kind, or the values of all records of that kind if {@code
   * key} is empty.
   *
   * @param key identifies the record among those of its kind, such as the key of an instance
   * @param kind converts such a key to the record's storage key. For the empty string, it returns
   *     the prefix that all storage keys of the kind share
   */
  private Stream<byte[]> values(Optional<String> key, Function<String, byte[]> kind) {
    if (key.isPresent()) {
      return store.get(kind.apply(key.get())).stream();
    }
    var all = new ArrayList<byte[]>();
    store.scan(kind.apply(""), Keys.endOf(kind.apply("")), (it, value) -> all.add(value));
    return all.stream();
  }

  void putHeader(Header next, MutationBuilder change) {
    change.put(ProjectionKeys.header(name), ProjectionRecords.encode(next));
  }
}
