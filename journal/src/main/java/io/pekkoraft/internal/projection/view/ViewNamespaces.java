package io.pekkoraft.internal.projection.view;

import io.pekkoraft.internal.core.common.util.ExtensionKey;
import io.pekkoraft.internal.core.common.util.Namespace;
import io.pekkoraft.internal.projection.state.ProjectionRequests.RowPage;
import io.pekkoraft.internal.projection.state.ProjectionState;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.actor.typed.Extension;
import org.apache.pekko.actor.typed.javadsl.Adapter;

/**
 * Keeps a reader from getting the rows of another {@link Namespace}. The names of views are global,
 * so if two tenants declare the same view, the first projection to start fills it. The store
 * rejects the second projection, and this class rejects the second tenant's readers.
 *
 * <p>The check costs one request for each view and actor system. This class is thread-safe.
 */
final class ViewNamespaces implements Extension {
  private static final ExtensionKey<ViewNamespaces> ID =
      new ExtensionKey<>(_ -> new ViewNamespaces());
  private static final int MAX_REMEMBERED = 10_000;

  /** A successful check, which holds until the view is dropped and {@code clearedIn} changes. */
  private record Checked(String view, long clearedIn, Namespace reader) {}

  private final Set<Checked> checked = ConcurrentHashMap.newKeySet();

  static ViewNamespaces get(ClassicActorSystemProvider system) {
    return ID.apply(Adapter.toTyped(system.classicSystem()));
  }

  /**
   * Returns the page, or fails with an {@link IllegalStateException} if the view is filled from
   * another namespace than the reader's.
   */
  CompletionStage<RowPage> admit(RowPage page, StoredProjection view, Namespace reader) {
    var check = new Checked(view.name(), page.source().clearedIn(), reader);
    // An instance records its sources before its first row, so the state that is read after a row
    // has them. An empty page proves nothing, and reveals nothing.
    if (checked.contains(check) || isEmpty(page)) {
      return CompletableFuture.completedStage(page);
    }
    return view.state(Optional.empty())
        .thenApply(state -> {
          requireFilledFrom(reader, state);
          if (checked.size() >= MAX_REMEMBERED) {
            checked.clear();
          }
          checked.add(check);
          return page;
        });
  }

  private static boolean isEmpty(RowPage page) {
    return page.rows().isEmpty()
        ? page.count() == 0
        : page.rows().stream().allMatch(it -> it.value().isEmpty());
  }

  private static void requireFilledFrom(Namespace reader, ProjectionState state) {
    for (var instance : state.instances()) {
      var read = instance.sources().stream().map(it -> Namespace.of(it.name())).toList();
      if (!read.isEmpty() && !read.contains(reader)) {
        throw new IllegalStateException(
            "View "
                + state.name()
                + " is filled from "
                + read.getFirst().describe()
                + ", but this reader belongs to "
                + reader.describe()
                + ". Give the views of each namespace their own names, and pass the plugin id of"
                + " the namespace's journal to the reader, as in ViewReader.of(system, view,"
                + " \"b.journal\").");
      }
    }
  }
}
