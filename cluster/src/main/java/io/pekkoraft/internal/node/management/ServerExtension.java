package io.pekkoraft.internal.node.management;

import io.pekkoraft.admin.management.RaftManagement;
import io.pekkoraft.internal.core.common.pekko.RefusedStart;
import io.pekkoraft.internal.core.common.settings.TestPlugins;
import io.pekkoraft.internal.core.common.util.ExceptionCauses;
import io.pekkoraft.internal.core.common.util.OptionalDependency;
import io.pekkoraft.internal.node.http.RaftHttp;
import java.util.concurrent.CompletionException;
import org.apache.pekko.actor.AbstractExtensionId;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.Extension;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.slf4j.LoggerFactory;

/**
 * A Pekko extension that starts the library's HTTP server (console, admin routes and monitoring)
 * when the actor system starts, unless {@code pekko-raft.http.port} is {@code off}. No server is
 * started if {@link TestPlugins} detects a test that uses Pekko's in-memory persistence plugins.
 * Every actor system loads this class, and Pekko HTTP is an optional dependency, so the class must
 * not load Pekko HTTP if the setting is {@code off}.
 */
public final class ServerExtension extends AbstractExtensionId<Extension> {
  private static final String PORT = "pekko-raft.http.port";

  @Override
  public Extension createExtension(ExtendedActorSystem classic) {
    return RefusedStart.guard(classic, () -> start(classic));
  }

  private static Extension start(ExtendedActorSystem classic) {
    var config = classic.settings().config();
    var port = config.getString(PORT);
    if (!port.equals("off") && !TestPlugins.areUsedBy(classic)) {
      if (!port.matches("[0-9]{1,5}") || Integer.parseInt(port) > 65_535) {
        throw new IllegalArgumentException(
            PORT + " = " + port + ": it must be a port from 1 to 65535, 0 for any, or off.");
      }
      OptionalDependency.PEKKO_HTTP.requireFor("The routes of " + PORT);
      bind(
          Adapter.toTyped(classic),
          config.getString("pekko-raft.http.host"),
          Integer.parseInt(port));
    }
    return new Extension() {};
  }

  private static void bind(ActorSystem<?> system, String host, int port) {
    try {
      var binding = RaftManagement.bind(system, host, port).toCompletableFuture().join();
      LoggerFactory.getLogger(RaftManagement.class)
          .info(
              "The console is at {}://{}:{}/console",
              RaftHttp.scheme(system),
              host,
              binding.localAddress().getPort());
    } catch (CompletionException e) {
      throw new IllegalStateException(
          "The console can't listen on "
              + host
              + ":"
              + port
              + " ("
              + ExceptionCauses.root(e).getMessage()
              + "). Change pekko-raft.http.host or "
              + PORT
              + ", or stop the program that uses the port.",
          e);
    }
  }
}
