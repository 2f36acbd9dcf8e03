package scheduler;

import com.typesafe.config.Config;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.jspecify.annotations.NullMarked;
import training.TrainingRun;

/** The training run for the scheduler's AOT cache: one node runs some jobs, and exits. */
@NullMarked
public final class Training {
  private static final int JOBS = 20;

  private Training() {}

  public static void main(String[] args) {
    TrainingRun.run("scheduler", Training::runJobs);
  }

  private static void runJobs(Config config) {
    var system = ActorSystem.create(Behaviors.empty(), "scheduler", config);
    var jobs = SchedulerNode.start(system);
    TrainingRun.await(
        system, () -> jobs.read(new Jobs.GetOverview()).thenApply(Training::requireFinished));
  }

  private static Jobs.Overview requireFinished(Jobs.Overview overview) {
    if (overview.finishedCount() < JOBS) {
      throw new IllegalStateException("Only " + overview.finishedCount() + " jobs have finished.");
    }
    return overview;
  }
}
