package io.pekkoraft.internal.projection.view;

import io.pekkoraft.internal.core.common.util.ExtensionKey;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.actor.typed.Extension;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Warns once of each table that is read although no projection has declared it. The read must not
 * fail, because at a first deployment it may merely come before the projection. Thread-safe.
 */
final class UnfilledTables implements Extension {
  private static final ExtensionKey<UnfilledTables> ID =
      new ExtensionKey<>(system -> new UnfilledTables());
  private static final Logger LOG = LoggerFactory.getLogger(UnfilledTables.class);

  /** An application might name its views after its tenants. */
  private static final int MAX_WARNINGS = 1000;

  private final Set<String> reported = ConcurrentHashMap.newKeySet();

  static UnfilledTables get(ClassicActorSystemProvider system) {
    return ID.apply(Adapter.toTyped(system.classicSystem()));
  }

  void report(String table) {
    if (reported.size() < MAX_WARNINGS && reported.add(table)) {
      LOG.warn(
          "No projection has begun to fill {}, so it reads as empty. Unless one is about to start,"
              + " give the reader the View that you pass to RaftProjection.exactlyOnce. `pekko-raft"
              + " ctl projections` lists the views and their tables.",
          table);
    }
  }
}
