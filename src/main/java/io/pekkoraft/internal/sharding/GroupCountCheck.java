package io.pekkoraft.internal.sharding;

import io.pekkoraft.RaftException;
import io.pekkoraft.internal.sharding.GroupCommand.InitGroupCount;
import io.pekkoraft.internal.sharding.GroupResult.StoredGroupCount;
import io.pekkoraft.internal.util.RaftDispatchers;
import io.pekkoraft.javadsl.RaftGroup;
import io.pekkoraft.sharding.GroupCountMismatchException;
import io.pekkoraft.sharding.ShardingSettings;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.Done;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * Checks that an entity type is configured with the same number of groups as at its first start.
 * The type's first group stores that number, and the check is retried until this group answers.
 * Used only for entity types whose peers all run in one actor system.
 */
public final class GroupCountCheck {
  private static final Duration RETRY_INTERVAL = Duration.ofMillis(100);

  private final ActorSystem<?> system;
  private final String type;
  private final RaftGroup firstGroup;
  private final ShardingSettings settings;
  private final CompletableFuture<Done> checked = new CompletableFuture<>();

  private GroupCountCheck(
      ActorSystem<?> system, String type, RaftGroup firstGroup, ShardingSettings settings) {
    this.system = system;
    this.type = type;
    this.firstGroup = firstGroup;
    this.settings = settings;
  }

  /**
   * Stores the configured number of groups if no number is stored yet, and compares the two.
   *
   * @return a stage that completes if the stored number equals the configured one, and otherwise
   *     fails with {@link GroupCountMismatchException}
   */
  public static CompletionStage<Done> run(
      ActorSystem<?> system, String type, RaftGroup firstGroup, ShardingSettings settings) {
    var check = new GroupCountCheck(system, type, firstGroup, settings);
    check.propose();
    return check.checked;
  }

  private void propose() {
    firstGroup.propose(new InitGroupCount(settings.groups())).whenComplete(this::onResult);
  }

  private void onResult(StoredGroupCount result, Throwable failure) {
    if (failure instanceof RaftException
        && !system.getWhenTerminated().toCompletableFuture().isDone()) {
      system
          .scheduler()
          .scheduleOnce(RETRY_INTERVAL, this::propose, RaftDispatchers.clients(system));
    } else if (failure != null) {
      checked.completeExceptionally(failure);
    } else if (result.groups() == settings.groups()) {
      checked.complete(Done.done());
    } else {
      checked.completeExceptionally(
          new GroupCountMismatchException(type, result.groups(), settings));
    }
  }
}
