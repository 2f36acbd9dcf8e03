package io.pekkoraft.tool.cli;

import io.pekkoraft.admin.ClusterStatus;
import io.pekkoraft.internal.admin.api.AdminJson;
import io.pekkoraft.internal.admin.api.GroupApi.GroupMembers;
import io.pekkoraft.internal.common.util.PrintableText;
import io.pekkoraft.internal.transport.tls.TlsFiles;
import java.io.PrintWriter;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import picocli.CommandLine.Command;
import picocli.CommandLine.Help.Visibility;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParentCommand;
import picocli.CommandLine.ScopeType;
import picocli.CommandLine.Spec;

/** Sends requests to a running cluster, over the HTTP interface of any of its nodes. */
@Command(
    name = "ctl",
    description = {
      "Inspects and changes a running cluster, over the HTTP interface of any of its nodes."
    },
    subcommands = {
      StatusCommands.Status.class,
      ClusterCommands.Groups.class,
      StatusCommands.Members.class,
      StatusCommands.Explain.class,
      StatusCommands.Watch.class,
      MayStopCommand.class,
      MembershipCommands.Add.class,
      MembershipCommands.Remove.class,
      MembershipCommands.Promote.class,
      PeerCommands.Transfer.class,
      PeerCommands.TakeSnapshot.class,
      PeerCommands.SkipEntry.class,
      PlacementCommands.Placement.class,
      PlacementCommands.Drain.class,
      PlacementCommands.Undrain.class,
      ReplicasCommand.class,
      PlacementCommands.DeclareLost.class,
      RecoverCommand.class,
      UpgradeCommand.class,
      EntityCommands.Types.class,
      BackupCommand.Create.class,
      ArchiveCommands.Ranges.class,
      ArchiveCommands.Claim.class,
      EntityCommands.Entities.class,
      EntityCommands.Events.class,
      EntityCommands.Delete.class,
      ArchiveCommands.Undelete.class,
      EntityCommands.RemoveType.class,
      EraseCommand.class,
      ReleaseOutvotedCommand.class
    })
final class CtlCommand implements Runnable {
  static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(10);
  private static final Duration MAX_CONNECT_TIMEOUT = Duration.ofSeconds(3);

  private static final String DEFAULT_ENDPOINT = "http://127.0.0.1:8080";

  @Spec private CommandSpec spec;
  @ParentCommand private Main main;

  @Option(
      names = {"-e", "--endpoint"},
      paramLabel = "URL",
      split = ",",
      scope = ScopeType.INHERIT,
      defaultValue = "${env:PEKKO_RAFT_ENDPOINTS:-" + DEFAULT_ENDPOINT + "}",
      description =
          "Nodes, tried in order. Default: PEKKO_RAFT_ENDPOINTS, or http://127.0.0.1:8080.")
  private List<String> endpoints = new ArrayList<>();

  @Option(
      names = "--timeout",
      paramLabel = "SECONDS",
      scope = ScopeType.INHERIT,
      description =
          "Time to wait for each node, in seconds. Default: 10, but 30 for snapshot, skip-entry and"
              + " changes of the placement, and 75 for membership changes.")
  private Long timeoutSeconds;

  @Option(
      names = "--token",
      paramLabel = "TOKEN",
      scope = ScopeType.INHERIT,
      defaultValue = "${env:PEKKO_RAFT_ADMIN_TOKEN}",
      showDefaultValue = Visibility.NEVER,
      description =
          "Admin token, for entities, events and all changes. Prefer the"
              + " variable PEKKO_RAFT_ADMIN_TOKEN, because other users can see the command line.")
  private String token;

  @Option(
      names = "--cacert",
      paramLabel = "PEM",
      scope = ScopeType.INHERIT,
      description = "CA certificate that signed the nodes' certificates.")
  private Path caCertificate;

  @Option(
      names = "--cert",
      paramLabel = "PEM",
      scope = ScopeType.INHERIT,
      description = "Client certificate.")
  private Path certificate;

  @Option(
      names = "--key",
      paramLabel = "PEM",
      scope = ScopeType.INHERIT,
      description = "Private key of the client certificate.")
  private Path privateKey;

  @Option(names = "--json", scope = ScopeType.INHERIT, description = "Prints JSON.")
  private boolean json;

  /** Commands that send many requests reuse their connections. */
  private final Map<Duration, Endpoints> endpointsByTimeout = new HashMap<>();

  /** A subcommand of {@code ctl}, which sends requests to a node. */
  abstract static class Subcommand implements Callable<Integer> {
    @ParentCommand CtlCommand ctl;
  }

  /** A subcommand that concerns one of the groups that a node serves. */
  abstract static class GroupSubcommand extends Subcommand {
    @Option(
        names = {"-g", "--group"},
        paramLabel = "GROUP",
        description =
            "Name of the group, such as events-7. Without it, status, watch, explain and snapshot"
                + " cover all groups.")
    private String group;

    final GroupMembers members() {
      return ctl.endpoints().get(inGroup("/raft/members"), GroupMembers.class).value();
    }

    /** Adds the selected group to the path of a request. */
    final String inGroup(String path) {
      return group == null ? path : CtlCommand.inGroup(path, group);
    }

    /** The status of the cluster, if the command concerns several groups. */
    final Optional<ClusterStatus> cluster(Endpoints endpoints) {
      return group == null
          ? ClusterCommands.fetchIfSeveralGroups(ctl, endpoints)
          : Optional.empty();
    }
  }

  static String urlEncoded(String text) {
    return URLEncoder.encode(text, StandardCharsets.UTF_8).replace("+", "%20");
  }

  static String inGroup(String path, String group) {
    return path + "?group=" + urlEncoded(group);
  }

  @Override
  public void run() {
    throw new ParameterException(spec.commandLine(), "A subcommand is required.");
  }

  PrintWriter out() {
    return spec.commandLine().getOut();
  }

  /** Prints a line with its control characters escaped, because the text may come from a server. */
  void println(String line) {
    out().println(PrintableText.line(line));
  }

  /** Prints a message on standard error. */
  void warn(String message) {
    spec.commandLine().getErr().println(PrintableText.lines(message));
    spec.commandLine().getErr().flush();
  }

  /** See {@link Main#ask}. */
  String ask(String question) {
    out().flush();
    return main.ask(question);
  }

  boolean isJson() {
    return json;
  }

  /** Prints JSON on one line. */
  void printJson(Object item) {
    out().println(AdminJson.tree(item));
  }

  /**
   * Prints a result, as JSON if the command line has {@code --json}.
   *
   * @param printText prints the result as text
   * @return {@link ExitCode#OK}, which the subcommand can return as its exit code
   */
  int show(Object result, Runnable printText) {
    if (json) {
      out().println(AdminJson.tree(result).toPrettyString());
    } else {
      printText.run();
    }
    return ExitCode.OK;
  }

  Endpoints endpoints() {
    return endpoints(DEFAULT_TIMEOUT);
  }

  /**
   * @param defaultTimeout used if {@code --timeout} is not given
   */
  Endpoints endpoints(Duration defaultTimeout) {
    return endpointsByTimeout.computeIfAbsent(defaultTimeout, this::newEndpoints);
  }

  private Endpoints newEndpoints(Duration defaultTimeout) {
    var requestTimeout = timeoutSeconds == null ? defaultTimeout : validTimeout(timeoutSeconds);
    var client = HttpClient.newBuilder().connectTimeout(min(requestTimeout, MAX_CONNECT_TIMEOUT));
    if (Stream.of(caCertificate, certificate, privateKey).anyMatch(file -> file != null)) {
      client.sslContext(sslContext());
    }
    return new Endpoints(
        client.build(),
        uris(),
        requestTimeout,
        Optional.ofNullable(token).filter(secret -> !secret.isBlank()));
  }

  private SSLContext sslContext() {
    if (Stream.of(caCertificate, certificate, privateKey).anyMatch(file -> file == null)) {
      throw usageError("--cacert, --cert and --key must be given together.");
    }
    return new TlsFiles(certificate, privateKey, caCertificate).context();
  }

  private static Duration min(Duration one, Duration other) {
    return one.compareTo(other) < 0 ? one : other;
  }

  private Duration validTimeout(long seconds) {
    if (seconds < 1 || seconds > 86_400) {
      throw usageError("--timeout must be from 1 to 86400 seconds, but was " + seconds + ".");
    }
    return Duration.ofSeconds(seconds);
  }

  /** The URIs of the endpoints. An empty {@code PEKKO_RAFT_ENDPOINTS} counts as unset. */
  private List<URI> uris() {
    var uris = endpoints.stream().filter(text -> !text.isBlank()).map(this::parseEndpoint).toList();
    return uris.isEmpty() ? List.of(URI.create(DEFAULT_ENDPOINT)) : uris;
  }

  private URI parseEndpoint(String text) {
    try {
      var uri = URI.create(text.strip());
      if (List.of("http", "https").contains(String.valueOf(uri.getScheme()))
          && uri.getHost() != null
          && Stream.of(uri.getRawUserInfo(), uri.getRawQuery(), uri.getRawFragment())
              .allMatch(part -> part == null)) {
        return uri;
      }
    } catch (IllegalArgumentException e) {
      // Reported below.
    }
    throw usageError(
        "\""
            + text
            + "\" is not an endpoint. Endpoints look like http://127.0.0.1:8080 or"
            + " https://proxy.example/prefix, without user, query or fragment.");
  }

  private ParameterException usageError(String message) {
    return new ParameterException(spec.commandLine(), message);
  }
}
