package io.pekkoraft.tool.cli;

import io.pekkoraft.admin.ProjectionStatus;
import io.pekkoraft.admin.ProjectionStatus.Listing;
import io.pekkoraft.internal.projection.admin.ProjectionApi.Changed;
import io.pekkoraft.internal.projection.admin.ProjectionApi.PauseRequest;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * Pauses the projections after event groups have been recovered. A projection may have processed
 * events that are now lost, and only the operator can decide to rebuild it, because its handler may
 * have effects outside the store.
 */
@NullMarked
final class RecoveredProjections {
  private static final String PATH = "/raft/projections";
  private static final Duration TIMEOUT = Duration.ofSeconds(30);
  private static final Duration PATIENCE = Duration.ofMinutes(2);
  private static final Duration RETRY_INTERVAL = Duration.ofMillis(500);

  private RecoveredProjections() {}

  /**
   * Waits for the recovered groups, and returns only if there is no projection.
   *
   * @throws CommandException with the steps that are left to the operator
   */
  static void pauseAll(HttpCommand ctl) throws InterruptedException {
    var names = pauseWhenGroupsAnswer(ctl.endpoints(TIMEOUT));
    if (!names.isEmpty()) {
      throw new CommandException(
          ExitCode.FAILED,
          "The groups are recovered, but the projections "
              + names
              + " may have processed lost events, and have been paused. For each of them, run `ctl"
              + " rebuild NAME` and `ctl resume NAME`. To keep the effects of lost events, only"
              + " resume it.");
    }
  }

  private static List<String> pauseWhenGroupsAnswer(Endpoints endpoints)
      throws InterruptedException {
    var start = System.nanoTime();
    while (true) {
      try {
        return pause(endpoints);
      } catch (CommandException e) {
        if (System.nanoTime() - start > PATIENCE.toNanos()) {
          throw new CommandException(
              ExitCode.FAILED,
              "The recovery has begun, but the projections could not be paused. They may have"
                  + " processed lost events, so run `ctl rebuild NAME` for each that `ctl"
                  + " projections` lists. "
                  + e.getMessage());
        }
        Thread.sleep(RETRY_INTERVAL);
      }
    }
  }

  private static List<String> pause(Endpoints endpoints) {
    var listing = endpoints.get(PATH, Listing.class).value();
    if (!listing.silentGroups().isEmpty()) {
      throw new CommandException(ExitCode.FAILED, "No answer from " + listing.silentGroups() + ".");
    }
    var names = listing.projections().stream().map(ProjectionStatus::name).toList();
    for (var name : names) {
      var path = PATH + "/pause?name=" + CtlCommand.urlEncoded(name);
      var _ = endpoints.post(path, new PauseRequest(Optional.empty()), Changed.class).value();
    }
    return names;
  }
}
