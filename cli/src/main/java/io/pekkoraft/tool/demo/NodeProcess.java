package io.pekkoraft.tool.demo;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.pekkoraft.PeerId;
import io.pekkoraft.admin.management.RaftManagement;
import io.pekkoraft.internal.core.common.settings.UnknownSettingsCheck;
import io.pekkoraft.internal.core.common.util.ExceptionCauses;
import io.pekkoraft.javadsl.RaftGroup;
import io.pekkoraft.javadsl.RaftSettings;
import io.pekkoraft.tls.ArteryTls;
import io.pekkoraft.tool.dashboard.Dashboard;
import io.pekkoraft.tool.demo.NodeArguments.HostPort;
import java.nio.file.Files;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.pekko.Done;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.http.javadsl.server.Route;

/**
 * Implements {@code pekko-raft node}, which runs one node of a demo application in its own process.
 * The node consists of an actor system, the Raft peers on that system, and an HTTP server for
 * clients. Depending on the {@link NodeArguments}, it runs either the key-value store or the ticket
 * office, which sells seats with Pekko Cluster Sharding.
 */
public final class NodeProcess {
  private static final String SYSTEM_NAME = "pekko-raft";

  private static final String KEY_VALUE_USAGE =
      """
        {url}/kv/{key}      GET, PUT and DELETE, on any node; PUT with ?ttl=30s lets the key expire
        {url}/watch?prefix= the changes of all keys, as server-sent events; also ?key=
        {url}/console       the nodes and the group, in a browser
        {url}/raft/status   the leader's status; see also /raft/members, /raft/explain, /raft/transfer
      """;
  private static final String TICKET_OFFICE_USAGE =
      """
        {url}/               the seats of a show, in a browser
        {url}/shows/{show}   the sold seats; POST, DELETE on /seats/{seat}?customer=NAME
        {url}/sales          the sales of all shows, from a view
        {url}/console        the nodes, groups and entities of the cluster, in a browser
      """;

  private final NodeArguments arguments;
  private final ActorSystem<Void> system;
  private final Launcher launcher;

  private NodeProcess(NodeArguments arguments) {
    this.arguments = arguments;
    this.system = createSystem(arguments);
    this.launcher = new Launcher(system, arguments.http(), "--http");
  }

  /**
   * Starts the node, and returns when the node accepts requests. If the startup fails, everything
   * that was already started is stopped.
   */
  public static void start(NodeArguments arguments) {
    var node = new NodeProcess(arguments);
    node.launcher.start(arguments.sharding() ? node::ticketOffice : node::keyValueStore);
  }

  private static ActorSystem<Void> createSystem(NodeArguments arguments) {
    var ownAddress = arguments.cluster().get(arguments.id());
    var config = configOf(arguments);
    var bindHost = config.getString("pekko.remote.artery.bind.hostname");
    HostNameCheck.create().await(bindHost.isEmpty() ? ownAddress.host() : bindHost);
    try {
      return ActorSystem.create(Behaviors.empty(), SYSTEM_NAME, config);
    } catch (RuntimeException e) {
      if (!isBindFailure(e)) {
        throw e;
      }
      throw new IllegalStateException(
          "it can't listen on "
              + ownAddress
              + " for the other nodes ("
              + Launcher.reason(e)
              + "). If another program uses the port, stop it. If "
              + ownAddress.host()
              + " is not an address of this machine, for example behind a load balancer, set"
              + " pekko.remote.artery.bind.hostname = \"0.0.0.0\" in the file of --config."
              + " Otherwise choose another address for "
              + arguments.id()
              + " in --cluster, on all nodes.",
          e);
    }
  }

  private static boolean isBindFailure(Throwable failure) {
    return ExceptionCauses.of(failure).stream()
        .anyMatch(cause -> cause.getClass().getSimpleName().equals("RemoteTransportException"));
  }

  private static Config configOf(NodeArguments arguments) {
    var ownAddress = arguments.cluster().get(arguments.id());
    Map<String, Object> fromArguments = new HashMap<>();
    fromArguments.put("pekko.remote.artery.canonical.hostname", ownAddress.host());
    fromArguments.put("pekko.remote.artery.canonical.port", ownAddress.port());
    fromArguments.put("pekko-raft.data-dir", arguments.data().toString());
    var defaults =
        arguments.sharding()
            ? TicketOfficeConfig.of(arguments, NodeProcess::address)
            : ConfigFactory.parseString("pekko-raft.node.accept-newcomers = on")
                .withFallback(ConfigFactory.parseResources("pekko-raft-node.conf"));
    var config =
        ConfigFactory.parseMap(fromArguments, "the command line")
            .withFallback(systemPropertiesAndConfigFile(arguments))
            .withFallback(defaults)
            .withFallback(ConfigFactory.load().withoutPath(TicketOfficeConfig.DEMO_NODES))
            .resolve();
    // Reject unknown settings now, before the node waits for its host name to resolve.
    UnknownSettingsCheck.refuse(config);
    return ArteryTls.configure(config);
  }

  private static Config systemPropertiesAndConfigFile(NodeArguments arguments) {
    if (arguments.config().isEmpty()) {
      return ConfigFactory.defaultOverrides();
    }
    var file = arguments.config().get();
    if (!Files.isReadable(file)) {
      throw new IllegalStateException(
          "--config " + file + " can't be read. Check the path and the permissions.");
    }
    return ConfigFactory.defaultOverrides().withFallback(ConfigFactory.parseFile(file.toFile()));
  }

  private Launcher.Running keyValueStore() {
    launcher.printEvents(RaftEventPrinter::line);
    var self = arguments.id();
    var nodes =
        arguments.cluster().entrySet().stream()
            .collect(Collectors.toMap(Map.Entry::getKey, node -> address(node.getValue())));
    var settings = RaftSettings.create(system);
    var group =
        arguments.joins()
            ? RaftGroup.join(system, Demo.GROUP, self, nodes, KeyValue::new, settings)
            : RaftGroup.spawn(system, Demo.GROUP, self, nodes, KeyValue::new, settings);
    launcher.onStop(group::stop);
    var dashboard = Dashboard.of(system, group, /* peerControls= */ false, KeyValue::label);
    return running(KeyValueRoute.of(group).orElse(dashboard), KEY_VALUE_USAGE);
  }

  private Launcher.Running ticketOffice() {
    launcher.printEvents(RaftEventPrinter::leaderLine);
    printIfDowned(CoordinatedShutdown.get(system));
    var shows = Shows.start(system);
    var sales = SalesProjection.start(system);
    var office = new TicketOfficeRoutes(system, shows, /* controlsNodes= */ false).route();
    return running(office.orElse(SalesRoute.of(() -> Stream.of(sales))), TICKET_OFFICE_USAGE);
  }

  private Launcher.Running running(Route route, String usage) {
    var banner =
        String.format(
            Locale.ROOT,
            "Pekko Raft: node %s of %s.%nIts address for the other nodes is %s. Its data is in"
                + " %s.%n%n",
            arguments.id(),
            PeerId.sorted(arguments.cluster().keySet()),
            arguments.cluster().get(arguments.id()),
            launcher.dataDirectory());
    return new Launcher.Running(route.orElse(RaftManagement.route(system)), banner + usage);
  }

  private void printIfDowned(CoordinatedShutdown shutdown) {
    shutdown.addTask(
        CoordinatedShutdown.PhaseBeforeServiceUnbind(),
        "print-downing-reason",
        () -> {
          var reason = shutdown.getShutdownReason();
          if (reason.filter(CoordinatedShutdown.clusterDowningReason()::equals).isPresent()) {
            System.err.println(
                "Node "
                    + arguments.id()
                    + " was removed from the cluster. This process is exiting."
                    + " Restart it with the same arguments; it continues with the data in its data"
                    + " directory.");
          }
          return CompletableFuture.completedStage(Done.done());
        });
  }

  private static Address address(HostPort node) {
    return new Address("pekko", SYSTEM_NAME, node.host(), node.port());
  }
}
