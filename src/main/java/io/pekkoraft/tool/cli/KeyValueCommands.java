package io.pekkoraft.tool.cli;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.pekkoraft.tool.cli.Endpoints.EndpointRequest;
import io.pekkoraft.tool.cli.Endpoints.Method;
import java.io.IOException;
import java.net.URLEncoder;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * Commands that read and write the key-value store. Each write has an idempotency key, so it can be
 * sent to several nodes until one answers.
 */
final class KeyValueCommands {
  private static final int MAX_RETRIES = 3;
  private static final long RETRY_INTERVAL_MILLIS = 300;
  private static final int NO_CONTENT = 204;
  private static final int UNAVAILABLE = 503;
  private static final int GATEWAY_TIMEOUT = 504;
  private static final Set<Integer> RETRIED_STATUSES = Set.of(UNAVAILABLE, GATEWAY_TIMEOUT);
  private static final Pattern VERSION = Pattern.compile("\"[0-9]+\"");

  /**
   * The maximum number of bytes that are read from a file or from standard input. It exceeds the
   * maximum size of a value, so that the node rejects an oversized value instead of storing a
   * truncated one.
   */
  private static final int MAX_INPUT_BYTES = 2 * 1024 * 1024;

  private KeyValueCommands() {}

  static String urlEncoded(String text) {
    return URLEncoder.encode(text, StandardCharsets.UTF_8).replace("+", "%20");
  }

  private static String path(String key) {
    if (key.equals(".") || key.equals("..")) {
      throw new CommandException(
          ExitCode.FAILED,
          "The keys \".\" and \"..\" can't be used, because they have a special meaning in URLs.");
    }
    return "/kv/" + urlEncoded(key);
  }

  private static String version(Endpoints.Response response) {
    return response.header("ETag").orElse("").replace("\"", "");
  }

  /**
   * Whether the ETag is a version number, which shows that the response comes from a Pekko Raft
   * node.
   */
  private static boolean hasVersion(Endpoints.Response response) {
    return VERSION.matcher(response.header("ETag").orElse("")).matches();
  }

  private static int write(
      CtlCommand ctl, Method method, String key, byte[] value, Map<String, String> conditions) {
    var headers = new HashMap<>(conditions);
    headers.put("Idempotency-Key", "\"" + UUID.randomUUID() + "\"");
    Predicate<Endpoints.Response> isFromNode =
        method == Method.PUT
            ? KeyValueCommands::hasVersion
            : response -> response.status() == NO_CONTENT;
    var endpointRequest = new EndpointRequest(method, path(key), value, headers, isFromNode);
    var response = Endpoints.requireOk(askWithRetries(ctl.endpoints(), endpointRequest));
    if (ctl.isJson()) {
      var json = JsonNodeFactory.instance.objectNode().put("key", key);
      ctl.printJson(version(response).isEmpty() ? json : json.put("version", version(response)));
    } else {
      ctl.out().println(version(response).isEmpty() ? "Removed." : "Version " + version(response));
    }
    return ExitCode.OK;
  }

  /**
   * Repeats the request while there is no leader or the outcome is unknown. The idempotency key
   * prevents a second execution. An unknown outcome remains unknown if the retries find no leader
   * or no node.
   */
  private static Endpoints.Response askWithRetries(
      Endpoints endpoints, EndpointRequest endpointRequest) {
    var response = endpoints.ask(endpointRequest);
    for (var retries = 0;
        retries < MAX_RETRIES && RETRIED_STATUSES.contains(response.status());
        retries++) {
      try {
        TimeUnit.MILLISECONDS.sleep(RETRY_INTERVAL_MILLIS);
      } catch (InterruptedException e) {
        throw new CommandException(
            ExitCode.UNKNOWN,
            "The command was interrupted. The change may have taken effect. Read the key before you"
                + " repeat the command.");
      }
      response = retry(endpoints, endpointRequest, response);
    }
    return response;
  }

  private static Endpoints.Response retry(
      Endpoints endpoints, EndpointRequest endpointRequest, Endpoints.Response previous) {
    var isOutcomeUnknown = previous.status() == GATEWAY_TIMEOUT;
    try {
      var response = endpoints.ask(endpointRequest);
      return isOutcomeUnknown && response.status() == UNAVAILABLE ? previous : response;
    } catch (CommandException e) {
      if (isOutcomeUnknown) {
        return previous;
      }
      throw e;
    }
  }

  private static Map<String, String> conditionHeaders(Long version, boolean ifAbsent) {
    if (version != null && ifAbsent) {
      throw new CommandException(
          ExitCode.USAGE, "Use either --if-version or --if-absent, not both.");
    }
    if (version != null) {
      return Map.of("If-Match", "\"" + version + "\"");
    }
    return ifAbsent ? Map.of("If-None-Match", "*") : Map.of();
  }

  @Command(
      name = "get",
      description = {
        "Prints the value of a key unchanged. The exit code is 1 if the key does not exist.",
        "With --json, a value that is not UTF-8 is in the field base64."
      })
  static final class Get extends CtlCommand.Subcommand {
    @Parameters(paramLabel = "KEY", description = "The key, up to 1024 bytes.")
    private String key;

    @Option(
        names = "--read",
        paramLabel = "CONSISTENCY",
        description = "Read consistency: linearizable (default), lease, follower or stale.")
    private String consistency;

    @Override
    public Integer call() throws IOException {
      var path = path(key) + (consistency == null ? "" : "?read=" + urlEncoded(consistency));
      var endpointRequest =
          new EndpointRequest(
              Method.GET, path, new byte[0], Map.of(), KeyValueCommands::hasVersion);
      var response = ctl.endpoints().ask(endpointRequest);
      if (response.status() == UNAVAILABLE) {
        // Scripts can distinguish an unavailable group from a missing key by the exit code.
        throw new CommandException(ExitCode.NOT_REACHABLE, response.detail());
      }
      Endpoints.requireOk(response);
      if (ctl.isJson()) {
        var json = JsonNodeFactory.instance.objectNode().put("key", key);
        ctl.printJson(withValue(json.put("version", version(response)), response.body()));
      } else {
        ctl.printBytes(response.body());
      }
      return ExitCode.OK;
    }

    private static ObjectNode withValue(ObjectNode json, byte[] value) {
      try {
        var text = StandardCharsets.UTF_8.newDecoder().decode(ByteBuffer.wrap(value));
        return json.put("value", text.toString());
      } catch (CharacterCodingException e) {
        return json.put("base64", value);
      }
    }
  }

  @Command(
      name = "put",
      description = {
        "Sets the value of a key, and prints its version.",
        "A value that begins with a dash goes after --, as in: put KEY -- -5"
      })
  static final class Put extends CtlCommand.Subcommand {
    @Parameters(index = "0", paramLabel = "KEY", description = "The key, up to 1024 bytes.")
    private String key;

    @Parameters(
        index = "1",
        arity = "0..1",
        paramLabel = "VALUE",
        description = "Up to 1 MiB. With -, the value is read from standard input.")
    private String value;

    @Option(names = "--file", paramLabel = "FILE", description = "Reads the value from a file.")
    private Path file;

    @Option(
        names = "--if-version",
        paramLabel = "VERSION",
        description = "Writes only if the key has this version.")
    private Long version;

    @Option(names = "--if-absent", description = "Writes only if the key does not exist.")
    private boolean ifAbsent;

    @Override
    public Integer call() throws IOException {
      return write(ctl, Method.PUT, key, readValue(), conditionHeaders(version, ifAbsent));
    }

    private byte[] readValue() throws IOException {
      if ((value == null) == (file == null)) {
        throw new CommandException(
            ExitCode.USAGE,
            "Give either a value or --file. Put a value that begins with a dash after --, for"
                + " example: ctl put KEY -- -5");
      }
      if (file != null) {
        try (var in = Files.newInputStream(file)) {
          return in.readNBytes(MAX_INPUT_BYTES);
        } catch (IOException e) {
          throw new CommandException(ExitCode.FAILED, "[" + file + "] can't be read: " + e);
        }
      }
      return value.equals("-")
          ? System.in.readNBytes(MAX_INPUT_BYTES)
          : value.getBytes(StandardCharsets.UTF_8);
    }
  }

  @Command(name = "delete", description = "Removes a key. The exit code is 1 if it does not exist.")
  static final class Delete extends CtlCommand.Subcommand {
    @Parameters(paramLabel = "KEY", description = "The key, up to 1024 bytes.")
    private String key;

    @Option(
        names = "--if-version",
        paramLabel = "VERSION",
        description = "Removes the key only if it has this version.")
    private Long version;

    @Override
    public Integer call() {
      return write(ctl, Method.DELETE, key, new byte[0], conditionHeaders(version, false));
    }
  }
}
