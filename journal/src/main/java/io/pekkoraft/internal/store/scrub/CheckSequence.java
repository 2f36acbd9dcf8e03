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

/**
 * Runs a set of {@link ScrubCheck}s one after another, each check once and in random order. {@link
 * ScrubJob} advances the sequence step by step. The checks make up the scrub, which is the
 * background verification of a node's stored data.
 *
 * <p>A check <em>has a result</em> only if it has confirmed that its data is intact, or has nothing
 * to check. A check that has found damage and has not repaired it therefore counts as having no
 * result. So does a check that has thrown an exception or could not finish, for example because
 * other nodes are down. Such a check must be repeated in a later sequence, but does not prevent the
 * remaining checks from running.
 */
final class CheckSequence {
  private static final Logger LOG = LoggerFactory.getLogger(Scrub.class);

  private final Checks checks;
  private final Consumer<String> onResult;
  private final Deque<String> remaining;
  private final CompletableFuture<Boolean> result = new CompletableFuture<>();
  private Optional<ScrubCheck> current = Optional.empty();
  private boolean haveAllResults = true;

  /** Creates checks from their names. */
  interface Checks {
    /**
     * Starts the check with this name. Returns empty if there is nothing to check, for example
     * because the check is for a replica that is no longer on this node.
     */
    Optional<ScrubCheck> begin(String name) throws IOException;
  }

  /**
   * Creates a sequence of the checks with the given names.
   *
   * @param onResult called with the name of each check that has finished and does not have to be
   *     repeated
   */
  CheckSequence(Collection<String> names, Checks checks, Consumer<String> onResult) {
    var shuffled = new ArrayList<>(names);
    // Shuffle the checks, so that a long check that keeps having to be repeated does not always run
    // first and delay the others.
    Collections.shuffle(shuffled, ThreadLocalRandom.current());
    this.remaining = new ArrayDeque<>(shuffled);
    this.checks = checks;
    this.onResult = onResult;
  }

  /**
   * Returns a future that completes after the last check. Its value is true if no check has to be
   * repeated.
   */
  CompletableFuture<Boolean> result() {
    return result;
  }

  /**
   * Performs one step of the current check, and returns a value that says when the next step is
   * due. Returns {@code Next.END} once all checks have run.
   *
   * @param onRead called with the number of bytes that each read counts against the rate limit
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
