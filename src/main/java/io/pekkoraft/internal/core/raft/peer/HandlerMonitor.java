package io.pekkoraft.internal.core.raft.peer;

import io.pekkoraft.Command;
import io.pekkoraft.internal.core.common.handler.HandlerActors;
import io.pekkoraft.internal.core.raft.persistence.SampledMutationCheck;
import io.pekkoraft.internal.core.raft.rules.apply.MutationCheck;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Surrounds each call of a handler, and tells the peer which handlers are slow or change the state
 * in place. A command and a query may run at the same time, on two threads.
 */
public final class HandlerMonitor implements MutationCheck {
  /** The duration from which a call counts as slow. */
  public static final Duration SLOW = Duration.ofSeconds(1);

  private final HandlerActors handlers;
  private final LongSupplier nanoTime;
  private final Slot commands;
  private final Slot queries;

  // These fields belong to the peer's thread.
  private Optional<String> mutation = Optional.empty();
  private Consumer<String> mutationListener = _ -> {};
  private Consumer<SlowCall> slowListener = _ -> {};

  /** One call of a handler. */
  public record Call(Class<?> type, long startNanos) {
    /** Returns "command" or "query". */
    public String kind() {
      return Command.class.isAssignableFrom(type) ? "command" : "query";
    }

    public String description() {
      return "the " + kind() + " " + type.getName();
    }
  }

  /** A call that has taken {@code nanos}, which is at least {@link #SLOW}. */
  public record SlowCall(Call call, long nanos) {}

  private static final class Slot {
    final MutationCheck check;
    volatile @Nullable Call running;

    Slot(MutationCheck check) {
      this.check = check;
    }
  }

  HandlerMonitor(PeerSetup setup, HandlerActors handlers) {
    this.handlers = handlers;
    this.nanoTime = setup.environment().nanoTime();
    Consumer<String> report = description -> handlers.onPeer(() -> onMutation(description));
    this.commands =
        new Slot(SampledMutationCheck.of(setup.machine(), setup.format(), nanoTime, report));
    this.queries =
        new Slot(SampledMutationCheck.of(setup.machine(), setup.format(), nanoTime, report));
  }

  void reportMutationTo(Consumer<String> listener) {
    mutationListener = listener;
  }

  /** Passes each slow call to {@code listener} when it has ended, on the peer's thread. */
  public void reportSlowCallsTo(Consumer<SlowCall> listener) {
    slowListener = listener;
  }

  private void onMutation(String description) {
    if (mutation.isEmpty()) {
      mutation = Optional.of(description);
      mutationListener.accept(description);
    }
  }

  @Override
  public Optional<String> found() {
    return mutation;
  }

  @Override
  public <T> T call(Object state, Object request, Supplier<T> handler) {
    Slot slot = request instanceof Command ? commands : queries;
    return slot.check.call(
        state, request, handlers.isInPlace() ? handler : () -> time(slot, request, handler));
  }

  private <T> T time(Slot slot, Object request, Supplier<T> handler) {
    var call = new Call(request.getClass(), nanoTime.getAsLong());
    slot.running = call;
    try {
      return handler.get();
    } finally {
      slot.running = null;
      long nanos = nanoTime.getAsLong() - call.startNanos();
      if (nanos >= SLOW.toNanos()) {
        handlers.onPeer(() -> slowListener.accept(new SlowCall(call, nanos)));
      }
    }
  }

  Optional<Call> runningCommand() {
    return Optional.ofNullable(commands.running);
  }

  /** Returns the calls that are running now, the command first. */
  public List<Call> running() {
    Call command = commands.running;
    Call query = queries.running;
    if (command == null) {
      return query == null ? List.of() : List.of(query);
    }
    return query == null ? List.of(command) : List.of(command, query);
  }

  /** Describes what the state machine is doing, as a sentence for an error message. */
  public String activity() {
    long now = nanoTime.getAsLong();
    return running().stream()
        .min((a, b) -> Long.signum(a.startNanos() - b.startNanos()))
        .map(call ->
            "Its state machine has been running "
                + call.description()
                + " for "
                + Duration.ofNanos(now - call.startNanos()).toMillis()
                + " ms.")
        .orElse("Its state machine is busy.");
  }
}
