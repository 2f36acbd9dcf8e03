package io.pekkoraft.tool.demo;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.pekkoraft.PeerId;
import io.pekkoraft.admin.WalException;
import io.pekkoraft.internal.common.util.Causes;
import io.pekkoraft.internal.common.util.UnknownSettingsCheck;
import io.pekkoraft.internal.http.RaftHttp;
import io.pekkoraft.tls.ArteryTls;
import io.pekkoraft.tool.demo.DemoService.Running;
import io.pekkoraft.tool.demo.NodeArguments.HostPort;
import java.nio.file.Files;
import java.time.Duration;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.apache.pekko.Done;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.http.javadsl.ServerBinding;

/** A node in a process of its own, with its peers and an HTTP server. */
public final class NodeProcess {
  private static final String SYSTEM_NAME = "pekko-raft";
  private static final Duration HARD_TERMINATION_DEADLINE = Duration.ofSeconds(3);
  private static final int STOP_TIMEOUT_SECONDS = 10;

  private final NodeArguments arguments;
  private final ActorSystem<Void> system;
  private final DemoService demoService;

  private NodeProcess(NodeArguments arguments, ActorSystem<Void> system) {
    this.arguments = arguments;
    this.system = system;
    this.demoService = arguments.sharding() ? new TicketOfficeService() : new KeyValueService();
  }

  /**
   * Starts the node, and returns when it accepts requests.
   *
   * @throws StartupException when the node can't start, for example because a port is in use. The
   *     message tells the operator what to do, and no actor system is left running
   */
  public static void start(NodeArguments arguments) throws StartupException {
    new NodeProcess(arguments, createSystem(arguments)).start();
  }

  private static ActorSystem<Void> createSystem(NodeArguments arguments) throws StartupException {
    var ownAddress = arguments.cluster().get(arguments.id());
    var config = configOf(arguments);
    var bindHost = config.getString("pekko.remote.artery.bind.hostname");
    HostNameCheck.create().await(bindHost.isEmpty() ? ownAddress.host() : bindHost);
    try {
      return ActorSystem.create(Behaviors.empty(), SYSTEM_NAME, config);
    } catch (WalException.NotOpened | WalException.Damaged e) {
      throw new StartupException(e.getMessage() + ".", e);
    } catch (RuntimeException e) {
      if (StartupException.isFromExtension(e)) {
        throw StartupException.of(e);
      }
      if (!isBindFailure(e)) {
        throw e;
      }
      throw new StartupException(
          "it can't listen on "
              + ownAddress
              + " for the other nodes ("
              + StartupException.reason(e)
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
    return Causes.of(failure).stream()
        .anyMatch(cause -> cause.getClass().getSimpleName().equals("RemoteTransportException"));
  }

  private static Config configOf(NodeArguments arguments) throws StartupException {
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
            .withFallback(ConfigFactory.load())
            .resolve();
    UnknownSettingsCheck.refuse(config); // Before the node waits for its host name.
    return ArteryTls.configure(config);
  }

  private static Config systemPropertiesAndConfigFile(NodeArguments arguments)
      throws StartupException {
    if (arguments.config().isEmpty()) {
      return ConfigFactory.defaultOverrides();
    }
    var file = arguments.config().get();
    if (!Files.isReadable(file)) {
      throw new StartupException(
          "--config " + file + " can't be read. Check the path and the permissions.", null);
    }
    return ConfigFactory.defaultOverrides().withFallback(ConfigFactory.parseFile(file.toFile()));
  }

  private void start() throws StartupException {
    try {
      var console =
          system.systemActorOf(
              RaftEventPrinter.create(System.out::println, demoService::consoleLine),
              "console",
              Props.empty());
      var service = startService();
      var binding = bind(service);
      binding.addToCoordinatedShutdown(HARD_TERMINATION_DEADLINE, system);
      CoordinatedShutdown.get(system)
          .addTask(
              CoordinatedShutdown.PhaseServiceStop(), "stop-peers", () -> service.stop().get());
      printIfDowned(CoordinatedShutdown.get(system));
      System.out.println(banner(service, binding));
      console.tell(new RaftEventPrinter.Begin());
    } catch (StartupException | RuntimeException e) {
      stopNow(system);
      throw e;
    }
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
                    + " was removed from the cluster. This process ends."
                    + " Restart it with the same arguments; it continues with the data in its data"
                    + " directory.");
          }
          return CompletableFuture.completedStage(Done.done());
        });
  }

  private Running startService() throws StartupException {
    var nodes =
        arguments.cluster().entrySet().stream()
            .collect(Collectors.toMap(Map.Entry::getKey, node -> address(node.getValue())));
    try {
      return demoService.start(system, arguments, nodes);
    } catch (WalException.NotOpened | WalException.Damaged e) {
      throw new StartupException(e.getMessage() + ".", e);
    }
  }

  private static Address address(HostPort node) {
    return new Address("pekko", SYSTEM_NAME, node.host(), node.port());
  }

  private ServerBinding bind(Running service) throws StartupException {
    var http = arguments.http();
    try {
      return RaftHttp.bind(
              system, http.host(), http.port(), service.route(), service.maxBodyBytes())
          .toCompletableFuture()
          .join();
    } catch (CompletionException e) {
      throw StartupException.ofBindFailure(
          "it can't start the HTTP server on "
              + http
              + " for clients ("
              + StartupException.reason(e)
              + "). Choose another host or port with --http, or stop the program that"
              + " uses the port.",
          e);
    }
  }

  private String banner(Running service, ServerBinding binding) {
    var url =
        RaftHttp.scheme(system)
            + "://"
            + arguments.http().host()
            + ":"
            + binding.localAddress().getPort();
    return String.format(
        Locale.ROOT,
        """

        Pekko Raft: node %1$s of %2$s.
        Its address for the other nodes is %3$s. Its data is in %4$s.

        %5$s\
        """,
        arguments.id(),
        PeerId.sorted(arguments.cluster().keySet()),
        arguments.cluster().get(arguments.id()),
        arguments.data().toAbsolutePath().normalize(),
        String.format(Locale.ROOT, service.usage(), url));
  }

  /**
   * Stops the actor system after a failed start, and waits at most {@value #STOP_TIMEOUT_SECONDS} s
   * for its termination.
   */
  static void stopNow(ActorSystem<?> system) {
    system.terminate();
    system
        .getWhenTerminated()
        .toCompletableFuture()
        .orTimeout(STOP_TIMEOUT_SECONDS, TimeUnit.SECONDS)
        .exceptionally(timeout -> null)
        .join();
  }
}
