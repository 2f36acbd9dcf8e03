package io.pekkoraft.bench.load;

import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The requests of one {@link Workload} to one system.
 *
 * @param applied returns the number of commands that the state machine has applied so far. It is
 *     called while no request is in flight
 * @param release ends whatever only this workload needs, such as its watchers
 */
public record Requests(Sender sender, Callable<Long> applied, AutoCloseable release) {
  /**
   * Receives the result or the failure of a request, once. If the result of a read is a {@code
   * Long}, it must be the number of applied commands.
   */
  @FunctionalInterface
  public interface Callback extends BiConsumer<@Nullable Object, @Nullable Throwable> {
    default void completed(@Nullable Throwable failure) {
      accept(null, failure);
    }
  }

  /** Sends one request. Several threads call it. */
  @FunctionalInterface
  public interface Sender {
    void send(Callback callback) throws Exception;

    /** Sends the request, and waits for its result. */
    default @Nullable Object await(long limit, TimeUnit unit) throws Exception {
      var reply = new CompletableFuture<@Nullable Object>();
      send((result, failure) -> {
        if (failure == null) {
          reply.complete(result);
        } else {
          reply.completeExceptionally(failure);
        }
      });
      return reply.get(limit, unit);
    }
  }

  /** Replicates a command, which is acknowledged when a quorum has synced it and it is applied. */
  @FunctionalInterface
  public interface Proposer {
    void propose(byte[] command, Callback callback) throws Exception;
  }

  public Requests(Sender sender, Callable<Long> applied) {
    this(sender, applied, () -> {});
  }

  public Requests withRelease(AutoCloseable newRelease) {
    return new Requests(sender, applied, newRelease);
  }

  /** Sends each request to one of several groups, at random. */
  public static Requests shared(List<Requests> groups) {
    return new Requests(
        callback ->
            groups
                .get(ThreadLocalRandom.current().nextInt(groups.size()))
                .sender()
                .send((_, failure) -> callback.completed(failure)),
        () -> {
          var sum = 0L;
          for (var group : groups) {
            sum += group.applied().call();
          }
          return sum;
        },
        () -> {
          for (var group : groups) {
            group.release().close();
          }
        });
  }

  /** The requests to a system that replicates bytes. */
  public static Requests ofBytes(
      Workload workload, Proposer proposer, Sender reader, Callable<Long> applied) {
    if (workload.operation() == Workload.Operation.READ) {
      return new Requests(reader, applied);
    }
    Supplier<byte[]> commands =
        switch (workload.variant()) {
          case JACKSON, ORDER -> JacksonCommands.of(workload);
          default -> new Payloads(workload);
        };
    return new Requests(callback -> proposer.propose(commands.get(), callback), applied);
  }
}
