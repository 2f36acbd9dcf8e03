package io.pekkoraft.testkit;

import io.pekkoraft.PeerId;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.common.util.SystemClock;
import io.pekkoraft.internal.recovery.objectstore.ObjectStore;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Runs a command-line process, such as {@code backup promote}, inside a simulation.
 *
 * <p>These commands are blocking code, and their races occur between two requests to the archive.
 * For example, a promotion reads the final archive segment, the cluster reopens, and then the
 * promotion writes its decision. The single thread of the {@link World} cannot produce such an
 * interleaving, so each command has its own thread, which acts as a coroutine: at any time, either
 * the world's thread or the thread of one command runs. The command yields control whenever it
 * {@linkplain #sleep sleeps}, so the run still depends only on its seed.
 *
 * @param <R> the type of the command's result
 */
final class SimulatedCommand<R> {
  private final Hosts hosts;
  private final Node process;
  private final Thread thread;
  private final Semaphore commandMayRun = new Semaphore(0);
  private final Semaphore worldMayRun = new Semaphore(0);
  private final CompletableFuture<R> result = new CompletableFuture<>();

  // The semaphores make the changes of these fields visible to the other thread.

  /** What the world's thread does when the command has returned control. */
  private Runnable afterTurn = () -> {};

  private long crashPointsLeft = Long.MAX_VALUE;

  /** Unwinds the stack of a killed command. The command can't access any storage meanwhile. */
  private static final class Killed extends Error {
    private static final long serialVersionUID = 1L;
  }

  /** The command begins at the next step of the world. */
  SimulatedCommand(Hosts hosts, String name, Function<SimulatedCommand<R>, R> body) {
    this.hosts = hosts;
    this.process = new Node(hosts.world(), PeerId.of(name), 1, null);
    this.thread = new Thread(() -> hosts.world().runAs(process, () -> run(body)), name);
    thread.setDaemon(true);
    thread.start();
    hosts.later(Duration.ZERO, this::takeTurn);
  }

  // On the thread of the command.

  private void run(Function<SimulatedCommand<R>, R> body) {
    commandMayRun.acquireUninterruptibly();
    try {
      requireAlive();
      var value = body.apply(this);
      afterTurn = () -> result.complete(value);
    } catch (Throwable failure) {
      afterTurn = () -> onFailure(failure);
    } finally {
      worldMayRun.release();
    }
  }

  /** Lets the rest of the world run for some virtual time. */
  void sleep(Duration time) {
    requireAlive();
    afterTurn = () -> hosts.later(time, this::takeTurn);
    worldMayRun.release();
    commandMayRun.acquireUninterruptibly();
    requireAlive();
  }

  /**
   * Marks a place at which the process can crash. It has no effect on the helper threads that a
   * restore starts and awaits, because their timing does not depend on the seed.
   */
  void crashPoint() {
    if (Thread.currentThread() == thread) {
      if (crashPointsLeft-- == 0) {
        process.kill();
      }
      requireAlive();
    }
  }

  private void requireAlive() {
    if (!process.isAlive()) {
      throw new Killed();
    }
  }

  /** Keeps a line of the output for the message of a failure. */
  void print(String line) {
    hosts.note(process, () -> line);
  }

  SystemClock clock() {
    return process;
  }

  /**
   * Returns a location as this command sees it. The command can crash before and after each
   * request.
   *
   * @param latency the time that the next request takes; with zero, no other process runs meanwhile
   * @param isReadOnly whether the location rejects the command's writes
   */
  ObjectStore connect(ObjectStore store, Supplier<Duration> latency, BooleanSupplier isReadOnly) {
    return new Connection(store, latency, isReadOnly);
  }

  // On the thread of the world.

  private void takeTurn() {
    if (result.isDone()) {
      return;
    }
    commandMayRun.release();
    try {
      worldMayRun.acquire();
    } catch (InterruptedException e) {
      var hang = new AssertionError("The command " + process + " hangs.");
      hang.setStackTrace(thread.getStackTrace());
      result.completeExceptionally(hang);
      throw hang;
    }
    afterTurn.run();
  }

  private void onFailure(Throwable failure) {
    if (!process.isAlive()) {
      hosts.record(process + " is killed");
    } else if (failure instanceof Error || LoggedErrors.isMistake(failure)) {
      hosts.world().fail(new AssertionError(process + " has thrown " + failure, failure));
    } else {
      print("fails: " + failure);
    }
    result.completeExceptionally(failure);
  }

  /** Kills the process when it has passed so many further {@linkplain #crashPoint crash points}. */
  void crashAfter(int points) {
    crashPointsLeft = points;
  }

  void kill() {
    if (isRunning()) {
      process.kill();
      takeTurn();
    }
  }

  boolean isRunning() {
    return !result.isDone();
  }

  boolean hasSucceeded() {
    return result.isDone() && !result.isCompletedExceptionally();
  }

  /** Completes on the thread of the world. It fails if the command fails or is killed. */
  CompletableFuture<R> result() {
    return result;
  }

  private final class Connection implements ObjectStore {
    private final ObjectStore store;
    private final Supplier<Duration> latency;
    private final BooleanSupplier isReadOnly;

    Connection(ObjectStore store, Supplier<Duration> latency, BooleanSupplier isReadOnly) {
      this.store = store;
      this.latency = latency;
      this.isReadOnly = isReadOnly;
    }

    private <T> T request(Supplier<T> operation) {
      crashPoint();
      var time = latency.get();
      if (!time.isZero()) {
        sleep(time);
      }
      var reply = operation.get();
      crashPoint();
      return reply;
    }

    private void requireWritable(String name) {
      if (isReadOnly.getAsBoolean()) {
        throw failure(name, new IOException("Access denied"));
      }
    }

    private void change(String name, Runnable operation) {
      requireWritable(name);
      request(() -> {
        operation.run();
        return name;
      });
    }

    @Override
    public void putIfAbsent(String name, byte[] content) {
      change(name, () -> store.putIfAbsent(name, content));
    }

    @Override
    public boolean cachesAbsentNames() {
      return store.cachesAbsentNames();
    }

    @Override
    public OptionalLong size(String name) {
      return request(() -> store.size(name));
    }

    @Override
    public Upload upload(String name) {
      var upload = store.upload(name);
      return new Upload() {
        @Override
        public void append(Bytes piece) {
          upload.append(piece);
        }

        @Override
        public void complete() {
          change(name, upload::complete);
        }

        @Override
        public void close() {
          upload.close();
        }
      };
    }

    @Override
    public Optional<InputStream> open(String name) {
      return request(() -> store.open(name));
    }

    @Override
    public SortedMap<String, Long> list(String folder) {
      return request(() -> store.list(folder));
    }

    @Override
    public void delete(String name) {
      change(name, () -> store.delete(name));
    }

    @Override
    public String toString() {
      return store.toString();
    }
  }
}
