package io.pekkoraft;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitValue;

import io.pekkoraft.javadsl.RaftAdmin;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/**
 * Transfers leadership for tests that need a new leader, and retries until a transfer succeeds. A
 * leader aborts a transfer after an election timeout, so several attempts may be needed on a busy
 * machine.
 */
public final class Transfers {
  private Transfers() {}

  /** Returns the new leader. */
  public static PeerId transferLeadership(RaftAdmin group) throws Exception {
    return untilSuccess(group::transferLeadership);
  }

  public static void transferLeadership(RaftAdmin group, PeerId to) throws Exception {
    untilSuccess(() -> group.transferLeadership(to));
  }

  /** Returns the new leader. */
  public static PeerId untilSuccess(Supplier<CompletionStage<PeerId>> transfer) throws Exception {
    return (PeerId)
        awaitValue(
            () -> await(transfer.get().<Object>handle((to, failure) -> to == null ? failure : to)),
            PeerId.class::isInstance);
  }
}
