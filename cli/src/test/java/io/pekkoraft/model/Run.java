package io.pekkoraft.model;

import static io.pekkoraft.Futures.await;

import io.pekkoraft.admin.backup.RestoreTarget;
import io.pekkoraft.store.javadsl.RaftStore;
import java.nio.file.Path;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.Consumer;

/**
 * One run of the model test, which executes {@link Step}s on a cluster and compares the cluster
 * with the {@link Model} after each step. A step that restores from a backup or from the archive
 * replaces both the cluster and the model.
 */
final class Run implements AutoCloseable {
  /** What happens while clients write. */
  interface Action {
    void run(Clients clients) throws Exception;
  }

  enum Medium {
    BACKUP,
    ARCHIVE
  }

  /**
   * @param time contains the instant that is restored
   * @param restore writes the data directories
   */
  record RestorePoint(Interval time, Consumer<RestoreTarget> restore) {}

  /** A point may lie in a history that another restore has left, so it keeps its own model. */
  private record Saved(RestorePoint point, Model model) {}

  private static final int FIRST_GROUPS = 3;

  private final Path directory;
  private final SplittableRandom random;
  private final Map<Medium, Saved> saved = new EnumMap<>(Medium.class);
  private LiveQuery liveQuery = new LiveQuery();
  private Model model = Model.empty();
  private Nodes nodes;
  private int directories;

  Run(Path directory, long seed) {
    this.directory = directory;
    this.random = new SplittableRandom(seed);
    this.nodes = new Nodes(newDirectory("cluster"), FIRST_GROUPS, Trail.Release.FIRST);
  }

  Nodes nodes() {
    return nodes;
  }

  Model model() {
    return model;
  }

  Checks checks() {
    return new Checks(nodes, model);
  }

  Path newDirectory(String purpose) {
    return directory.resolve(++directories + "-" + purpose);
  }

  void execute(Step step) throws Exception {
    step.apply(this);
    nodes.awaitHealthy();
    checks().all();
    liveQuery.check(nodes, model);
  }

  void writeEachEntity() throws Exception {
    for (var history : model.histories()) {
      Clients.write(nodes, history, random);
    }
  }

  /** Writes to each sensor, and returns their histories. */
  List<History> writeEachSensor() throws Exception {
    var sensors = model.histories(Entity.Type.SENSOR);
    for (var history : sensors) {
      Clients.write(nodes, history, random);
    }
    return sensors;
  }

  /**
   * Pauses the view of {@link Trail}, and deletes events that it has not got, by retention and with
   * their entity.
   */
  void holdBackDeletions() throws Exception {
    nodes.ask(node -> await(RaftStore.get(node).projections().pause(Trail.NAME)));
    writeEachSensor();
    new Step.Delete(random.nextInt(Model.ENTITIES_PER_TYPE)).apply(this);
  }

  void resumeTrails() throws Exception {
    nodes.ask(node -> await(RaftStore.get(node).projections().resume(Trail.NAME)));
  }

  /** Clients write before and during the action, and until the cluster is healthy again. */
  void underLoad(Action action) throws Exception {
    try (var clients = new Clients(nodes, model, random)) {
      clients.awaitProgress();
      action.run(clients);
      nodes.awaitHealthy();
      clients.finish();
    }
  }

  void save(Medium medium, RestorePoint point) {
    saved.put(medium, new Saved(point, model));
  }

  /** Ends the cluster, and founds a new one from the last point that was saved on a medium. */
  void restore(Medium medium, int groups) throws Exception {
    var source = saved.get(medium);
    nodes.close();
    nodes = new Nodes(newDirectory("cluster"), groups, nodes.release());
    // The erasures of the plan name no entity, so a restore undoes them.
    var target = RestoreTarget.of(nodes.dataDirs()).withGroups(groups).evenIfErased();
    source.point().restore().accept(target);
    nodes.startAll();
    var isOwnPast = source.model() == model;
    model = source.model().restored(source.point().time(), checks().recoverEntities());
    liveQuery = isOwnPast ? liveQuery : new LiveQuery();
    liveQuery.rewind(model);
  }

  @Override
  public void close() {
    nodes.close();
  }
}
