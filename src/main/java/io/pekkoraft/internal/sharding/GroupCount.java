package io.pekkoraft.internal.sharding;

import io.pekkoraft.RaftException;
import io.pekkoraft.internal.sharding.GroupCommand.FixGroupCount;
import io.pekkoraft.internal.sharding.GroupResult.GroupCountFixed;
import io.pekkoraft.internal.util.RaftDispatchers;
import io.pekkoraft.javadsl.RaftGroup;
import io.pekkoraft.sharding.GroupCountMismatchException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.Done;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * Checks the number of groups of an entity type whose peers all run in one actor system. The first
 * group stores the number. The check is retried until the group answers.
 */
public final class GroupCount {
  private static final Duration RETRY_INTERVAL = Duration.ofMillis(100);

  private final ActorSystem<?> system;
  private final String type;
  private final RaftGroup firstGroup;
  private final int configured;
  private final CompletableFuture<Done> checked = new CompletableFuture<>();

  private GroupCount(ActorSystem<?> system, String type, RaftGroup firstGroup, int configured) {
    this.system = system;
    this.type = type;
    this.firstGroup = firstGroup;
    this.configured = configured;
  }

  /**
   * Stores the configured number of groups, unless a number is stored already.
   *
   * @return completes when the stored number is the configured one; fails with {@link
   *     GroupCountMismatchException} if it is another one
   */
  public static CompletionStage<Done> fix(
      ActorSystem<?> system, String type, RaftGroup firstGroup, int configured) {
    var count = new GroupCount(system, type, firstGroup, configured);
    count.ask();
    return count.checked;
  }

  private void ask() {
    firstGroup.propose(new FixGroupCount(configured)).whenComplete(this::answered);
  }

  private void answered(GroupCountFixed result, Throwable failure) {
    if (failure instanceof RaftException
        && !system.getWhenTerminated().toCompletableFuture().isDone()) {
      system.scheduler().scheduleOnce(RETRY_INTERVAL, this::ask, RaftDispatchers.clients(system));
    } else if (failure != null) {
      checked.completeExceptionally(failure);
    } else if (result.groups() == configured) {
      checked.complete(Done.done());
    } else {
      checked.completeExceptionally(
          new GroupCountMismatchException(type, result.groups(), configured));
    }
  }
}
