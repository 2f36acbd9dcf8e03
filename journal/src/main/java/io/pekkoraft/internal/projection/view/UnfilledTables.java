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
 * Logs a warning when the application reads a table of a view (a read model in the event store)
 * before any projection has declared that table. Such a table appears empty, which would hide a
 * mistake such as a misspelled name. The read must not fail, because on a first deployment the
 * reader may simply start before the projection.
 *
 * <p>Each table is reported at most once per actor system. This class is thread-safe.
 */
final class UnfilledTables implements Extension {
  private static final ExtensionKey<UnfilledTables> ID =
      new ExtensionKey<>(system -> new UnfilledTables());
  private static final Logger LOG = LoggerFactory.getLogger(UnfilledTables.class);

  /**
   * The approximate maximum number of tables that are reported. The limit bounds the memory and the
   * log output if an application has many view names, for example one per tenant.
   */
  private static final int MAX_WARNINGS = 1000;

  private final Set<String> reported = ConcurrentHashMap.newKeySet();

  static UnfilledTables get(ClassicActorSystemProvider system) {
    return ID.apply(Adapter.toTyped(system.classicSystem()));
  }

  void report(String table) {
    if (reported.size() < MAX_WARNINGS && reported.add(table)) {
      LOG.warn(
          "No projection has begun to fill {}, so it reads as empty. Unless its projection is about"
              + " to start, check that the reader uses the same View that you pass to"
              + " RaftProjection.exactlyOnce. `pekko-raft ctl projections` lists the views and"
              + " their tables.",
          table);
    }
  }
}
