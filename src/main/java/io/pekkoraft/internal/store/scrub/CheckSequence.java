package io.pekkoraft.internal.store.scrub;

import io.pekkoraft.internal.core.common.util.BackgroundJob.Next;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Deque;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs some checks once each, one after the other. A check without a result stops no other. */
final class CheckSequence {
  private static final Logger LOG = LoggerFactory.getLogger(Scrub.class);

  private final Checks checks;
  private final Consumer<String> onResult;
  private final Deque<String> remaining;
  private final CompletableFuture<Boolean> result = new CompletableFuture<>();
  private Optional<ScrubCheck> current = Optional.empty();
  private boolean haveAllResults = true;

  /** Begins checks by their names. */
  interface Checks {
    /** Empty if there is nothing to check, as for a replica that has left the node. */
    Optional<ScrubCheck> begin(String name) throws IOException;
  }

  /**
   * @param onResult gets the name of each check that need not be repeated
   */
  CheckSequence(Collection<String> names, Checks checks, Consumer<String> onResult) {
    var shuffled = new ArrayList<>(names);
    // A long check without a result must not always come first.
    Collections.shuffle(shuffled, ThreadLocalRandom.current());
    this.remaining = new ArrayDeque<>(shuffled);
    this.checks = checks;
    this.onResult = onResult;
  }

  /** Completes at the end, with whether all checks have a result. */
  CompletableFuture<Boolean> result() {
    return result;
  }

  /**
   * @param onRead gets the size of each read, in bytes
   */
  Next step(IntConsumer onRead) {
    if (remaining.isEmpty()) {
      result.complete(haveAllResults);
      return Next.END;
    }
    try {
      if (current.isEmpty()) {
        current = checks.begin(remaining.element());
      }
      var next = current.isPresent() ? current.get().step(onRead) : Next.END;
      return next.equals(Next.END)
          ? endCheck(current.map(ScrubCheck::hasResult).orElse(true))
          : next;
    } catch (IOException | RuntimeException e) {
      LOG.info("A check of the scrub has failed, and will be repeated: {}", e.toString());
      return endCheck(false);
    }
  }

  private Next endCheck(boolean hasResult) {
    var name = remaining.remove();
    current = Optional.empty();
    haveAllResults &= hasResult;
    if (hasResult) {
      onResult.accept(name);
    }
    return Next.NOW;
  }
}
