package io.pekkoraft.internal.core.common.files;

import io.pekkoraft.internal.core.common.util.ExtensionKey;
import io.pekkoraft.internal.core.common.util.FormatVersions;
import io.pekkoraft.internal.core.common.util.RaftDispatchers;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Extension;
import org.slf4j.LoggerFactory;

/**
 * The {@linkplain FormatVersions format version} of a node's data as a whole. Thread-safe.
 *
 * <p>A release rejects a whole data directory if the directory's {@link FormatMarker} is too new.
 * If a new group used the newest format on a node whose other data is not finalized, the node could
 * therefore no longer be rolled back. New data uses the {@link #active} version instead.
 */
public final class NodeFormat implements Extension {
  private static final ExtensionKey<NodeFormat> ID = new ExtensionKey<>(NodeFormat::new);
  private static final int NO_DATA = 0;

  private final ActorSystem<?> system;
  private final Path directory;

  /** The newest version of any data on this node. */
  private final AtomicInteger held;

  private final AtomicBoolean hasWarned = new AtomicBoolean();
  private volatile Placement placement = new Placement(_ -> false, OptionalInt::empty);

  private record Placement(Predicate<String> manages, Supplier<OptionalInt> format) {}

  private NodeFormat(ActorSystem<?> system) {
    this.system = system;
    this.directory = Path.of(DataDirectory.of(system));
    this.held = new AtomicInteger(storedIn(directory));
  }

  public static NodeFormat get(ActorSystem<?> system) {
    return ID.apply(system);
  }

  private static int storedIn(Path directory) {
    try {
      return FormatMarker.check(directory)
          .filter(marker -> !marker.unused())
          .map(FormatMarker::version)
          .orElse(NO_DATA);
    } catch (IllegalStateException | UncheckedIOException _) {
      // The components that store data in the directory report the problem.
      return FormatVersions.SUPPORTED.oldest();
    }
  }

  /**
   * Registers the node's placement.
   *
   * @param manages tests whether the placement manages the group with the given name
   * @param format supplies the version in the placement table, or empty while the table is unknown
   */
  public void follow(Predicate<String> manages, Supplier<OptionalInt> format) {
    placement = new Placement(manages, format);
  }

  /** Returns the placement's version if the placement manages the group and knows its table. */
  public OptionalInt ofPlacement(String group) {
    var current = placement;
    return current.manages().test(group) ? current.format().get() : OptionalInt.empty();
  }

  /** Returns the newest version that new data may have without preventing a rollback. */
  public int active() {
    var version = Math.max(held.get(), placement.format().get().orElse(NO_DATA));
    return version == NO_DATA
        ? FormatVersions.SUPPORTED.newest()
        : FormatVersions.SUPPORTED.writtenAfter(version);
  }

  /** Records, in memory only, that the node has data of the given version. */
  public void record(int version) {
    held.accumulateAndGet(version, Math::max);
  }

  /** Raises the marker of the data directory on another thread, if the directory has a marker. */
  public CompletableFuture<Void> raiseMarker(int version) {
    return FormatMarker.exists(directory)
        ? CompletableFuture.runAsync(
            () -> FormatMarker.raise(directory, version), RaftDispatchers.blocking(system))
        : CompletableFuture.completedFuture(null);
  }

  /** Logs the first warning only, because a node may lead hundreds of unfinalized groups. */
  public void warnNotFinalized(String text) {
    if (!hasWarned.getAndSet(true)) {
      LoggerFactory.getLogger(NodeFormat.class).warn(text);
    }
  }
}
