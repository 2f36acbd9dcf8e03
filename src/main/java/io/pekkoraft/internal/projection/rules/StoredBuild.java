package io.pekkoraft.internal.projection.rules;

import io.pekkoraft.internal.projection.state.ProjectionGap;
import io.pekkoraft.internal.projection.state.ProjectionRequests;
import io.pekkoraft.internal.projection.state.ProjectionState;
import io.pekkoraft.internal.projection.state.ProjectionState.Header;
import io.pekkoraft.internal.projection.state.ViewState;
import io.pekkoraft.internal.store.ProjectionIds;
import io.pekkoraft.internal.store.replica.ReadHandle;
import io.pekkoraft.internal.store.schema.Keys;
import io.pekkoraft.internal.store.schema.MutationBuilder;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reads one generation of a projection from the store, for the rules that decide a request. An
 * object serves one request, and must not be used after the store has changed.
 */
final class StoredBuild {
  private final String name;
  private final ReadHandle store;
  private final Header servedHeader;
  private final Header header;
  private final ProjectionKeys keys;

  /** Null until it is read. */
  private @Nullable Optional<ViewState> view;

  /** Selects the given generation if a rebuild is filling it, and otherwise the served one. */
  StoredBuild(String name, long buildNumber, ReadHandle store) {
    this.name = name;
    this.store = store;
    this.servedHeader =
        store.get(ProjectionKeys.header(name)).map(ProjectionRecords::header).orElse(Header.NONE);
    this.header =
        servedHeader.ofRebuild().filter(it -> it.buildNumber() == buildNumber).orElse(servedHeader);
    this.keys = new ProjectionKeys(name, header.buildNumber());
  }

  /** The generation that readers see. */
  static StoredBuild served(String name, ReadHandle store) {
    return new StoredBuild(name, ProjectionRequests.SERVED, store);
  }

  static List<ProjectionState> list(ReadHandle store) {
    return names(store).stream()
        .map(it -> stateOf(it, store))
        .filter(state -> state.header().exists())
        .toList();
  }

  /** The names of the projections that have a sweep mark. */
  static List<String> listUnswept(ReadHandle store) {
    return names(store).stream()
        .filter(it -> store.get(new Keys(ProjectionIds.idOf(it)).sweepMark()).isPresent())
        .toList();
  }

  /** A dropped projection keeps its header, so it is included. */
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

  /** The header of this generation. That of a rebuild is derived from {@link #servedHeader}. */
  Header header() {
    return header;
  }

  /** The projection's header as it is stored, which names the served generation. */
  Header servedHeader() {
    return servedHeader;
  }

  /** False if a request names a generation that has ended, so that the served one was selected. */
  boolean is(long buildNumber) {
    return buildNumber == header.buildNumber();
  }

  StoredBuild served() {
    return header == servedHeader ? this : served(name, store);
  }

  /** This generation, and the one that a rebuild is filling beside it. */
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

  /**
   * @param key the only instance to read. If empty, the state has all instances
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

  /** Whether an instance is paused. Each commit asks, so this reads only the instance's record. */
  boolean isPaused(String instance) {
    var key = Optional.of(instance);
    var instances = values(key, keys::instance).map(ProjectionRecords::instance).toList();
    return new ProjectionState(name, header, view(), instances, List.of()).pauseOf(key).isPaused();
  }

  /** A generation may have a gap before it begins, so this takes the keys of any generation. */
  ProjectionGap gapIn(ProjectionKeys buildKeys) {
    return store.get(buildKeys.gap()).map(ProjectionRecords::gap).orElse(ProjectionGap.NONE);
  }

  /** They have a key of their own, because each read of the view looks them up. */
  List<ProjectionGap.Rejection> rejections() {
    return store.get(keys.rejections()).map(ProjectionRecords::rejections).orElse(List.of());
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

  void putHeader(Header next, MutationBuilder change) {
    change.put(ProjectionKeys.header(name), ProjectionRecords.encode(next));
  }
}
